/** `gantry bench`: measures the rate and the latency of a running cluster. */
import { type LoadResult, runLoad, STAMP_BYTES } from '../../admin/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { showText } from '../../runtime/mod.ts';
import { jsonText, table } from '../table.ts';
import type { Consent } from './command-table.ts';
import { withConnection } from './connection.ts';
import type { Invocation } from './invocation.ts';

const MiB = 1_048_576;
const IN_FLIGHT_BYTES_MAX = 256 * MiB;

export interface BenchOptions {
  readonly count?: number | undefined;
  readonly size?: number | undefined;
  readonly inFlight?: number | undefined;
  readonly rate?: number | undefined;
  readonly cluster?: string | undefined;
  readonly broker?: string | undefined;
}

export async function bench(
  invocation: Invocation,
  options: BenchOptions,
  consent: Consent,
): Promise<void> {
  const { broker, cluster, count = 200_000, rate, size = 1024 } = options;
  const fitting = Math.max(1, Math.floor(IN_FLIGHT_BYTES_MAX / size));
  const { inFlight = Math.min(256, fitting) } = options;
  if (size < STAMP_BYTES || size * inFlight > IN_FLIGHT_BYTES_MAX) {
    const limits = `at least ${STAMP_BYTES}, and --size times --in-flight at most ${IN_FLIGHT_BYTES_MAX / MiB} MiB`;
    throw new CommandError('Usage', `--size must be ${limits}`);
  }
  const volume = `${Math.ceil((count * size) / MiB)} MiB`;
  await consent(
    `send ${count} messages, whose ${volume} stay in the brokers' logs until they expire`,
  );
  const load = { broker, cluster, count, inFlight, bodyBytes: size, perSecond: rate };
  const signal = invocation.interruption();
  const result = await withConnection(invocation, (it) => runLoad(it, load, signal));
  invocation.print(invocation.form === 'json' ? jsonText(result) : resultText(result, size));
  const { failed, firstError, received, sent } = result;
  if (firstError !== null) {
    throw new CommandError(
      'Failed',
      `Sends that failed: ${failed}. The first: ${showText(firstError)}`,
    );
  }
  if (received < sent && !signal.aborted) {
    throw new CommandError('NotReady', `Only ${received} of ${sent} messages were read back`);
  }
}

function resultText(result: LoadResult, size: number): string {
  const { delivery, perSecond, received, seconds, send, sent } = result;
  const row = (name: string, count: number, times: LoadResult['send']): string[] => [
    name,
    String(count),
    ...[times?.p50Ms, times?.p99Ms, times?.maxMs].map((ms) => ms?.toFixed(2) ?? '-'),
  ];
  const rows = [row('acknowledged', sent, send), row('received', received, delivery)];
  const rates = `${Math.round(perSecond)} messages/s, ${((perSecond * size) / MiB).toFixed(1)} MiB/s`;
  const heads = ['FROM SEND UNTIL', 'MESSAGES', 'P50 MS', 'P99 MS', 'MAX MS'];
  return `${rates}, for ${seconds.toFixed(1)} s\n\n${table(heads, rows)}`;
}
