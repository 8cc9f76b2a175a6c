/** `gantry admin broker force-election`. */

import * as admin from '../../../admin/mod.ts';
import { CommandError } from '../../../command/mod.ts';
import { jsonText, rowsText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { showYesOrNo } from '../rows.ts';

interface Options {
  readonly broker?: string | undefined;
  readonly controller?: string | undefined;
  readonly to?: number | undefined;
}

export async function forceElection(
  invocation: Invocation,
  { broker: brokerName, controller, to }: Options,
  consent: (what: string) => Promise<void>,
): Promise<void> {
  if (brokerName === undefined || controller === undefined) {
    const right = '--broker NAME --controller HOST:PORT';
    throw new CommandError('Usage', `Say which group, and where a controller is: ${right}`);
  }
  await withConnection(invocation, async (connection) => {
    const preview = await admin.previewForcedElection(connection, { brokerName, controller, to });
    invocation.print(invocation.form === 'json' ? jsonText(preview) : previewText(preview));
    await consent(`make broker ${preview.brokerId} the master of ${brokerName}`);
    await admin.applyForcedElection(connection, preview);
    invocation.note(`Broker ${preview.brokerId} is the master of ${brokerName}`);
    invocation.note('It serves when as many brokers are in sync as the durability needs');
  });
}

function previewText({
  brokerId,
  lostBytes,
  replicas,
  unknown,
}: admin.ForcedElectionPreview): string {
  const table = rowsText('table', replicas, {
    ID: (replica) => String(replica.brokerId),
    ADDRESS: ({ address }) => address,
    ALIVE: ({ isAlive }) => showYesOrNo(isAlive),
    'WAS COMPLETE': ({ wasComplete }) => showYesOrNo(wasComplete),
    EPOCH: ({ epoch }) => String(epoch ?? '?'),
    'LOG END': ({ maxOffset }) => String(maxOffset ?? '?'),
    CONFIRMED: ({ confirmOffset }) => String(confirmOffset ?? '?'),
  });
  const known = `up to ${lostBytes} confirmed bytes of the log`;
  const loss =
    unknown.length === 0
      ? `${known} are lost`
      : `an unknown amount is lost: all that broker ${unknown.join(' or ')} confirmed after it was last heard, and ${known} before that`;
  return [
    table,
    `With broker ${brokerId} as the master, ${loss}.`,
    'A broker that has them moves them to gantry-cut/ in its store.',
    'If some have left its disk for tiered storage, `admin site lost` lists them instead.',
  ].join('\n');
}
