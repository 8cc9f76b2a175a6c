/**
 * The standby's end of the link between two sites. The log comes through the port for clients, so the
 * primary needs no further address. The standby limits the rate by reading later.
 */
import { brokerRequests } from '../../protocol/mod.ts';
import type { RemotingClient } from '../../remoting/mod.ts';
import type { Address, Connection, ConnectionEvents, Timer } from '../../runtime/mod.ts';
import type { Replication } from '../replication/replication.ts';

/** So much of the log may wait for the replicas of the standby. */
const UNCONFIRMED_BYTES_MAX = 16 * 1024 * 1024;
/** After a quiet time, the bytes of this time may come at once. */
const BURST_MS = 100;
const CHECK_MS = 5;

export function dialLog(
  replication: Replication,
  client: RemotingClient,
  address: Address,
  events: ConnectionEvents,
): Promise<Connection> {
  const { code } = brokerRequests.OPEN_LOG_STREAM;
  return client.upgrade(address, { code }, (stream) => throttled(replication, stream, events));
}

function throttled(
  { config, core, runtime: { clock }, store }: Replication,
  stream: Connection,
  events: ConnectionEvents,
): ConnectionEvents {
  let readAgainMs = Number.NEGATIVE_INFINITY;
  let timer: Timer | undefined;
  const mustWait = (): boolean =>
    clock.monotonicMs() < readAgainMs ||
    core.isHandingOver ||
    store.appendedEnd - Math.max(store.confirmOffset, store.minOffset) > UNCONFIRMED_BYTES_MAX;
  const check = (): void => {
    timer = mustWait() ? clock.after(CHECK_MS, check) : undefined;
    if (timer === undefined) stream.resume();
  };
  return {
    onData(bytes) {
      const costMs = (1000 * bytes.length) / (config.otherSiteBytesPerSecond || Infinity);
      readAgainMs = Math.max(readAgainMs, clock.monotonicMs() - BURST_MS) + costMs;
      events.onData(bytes);
      if (timer !== undefined || !mustWait()) return;
      stream.pause();
      timer = clock.after(CHECK_MS, check);
    },
    onDrain: () => events.onDrain(),
    onClose(error) {
      timer?.cancel();
      events.onClose(error);
    },
  };
}
