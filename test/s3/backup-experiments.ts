/** What the operator sees of the live options of backups. */
import { kvTable } from '../../protocol/bodies/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import type { Experiment, OptionWorld } from '../live-options/option-world.ts';

const on = ['backupEndpoint=http://s3', 'backupId=one'];

async function isPlanned(world: OptionWorld): Promise<boolean> {
  return (await infoOf(world)).has('backupDueTimestamp');
}

export const backupExperiments: Readonly<Record<string, Experiment>> = {
  backupSuspended: { given: on, to: 'true', observe: isPlanned, before: true, after: false },
  backupRequestedAt: {
    given: [...on, 'backupSuspended=true'],
    to: '2030-01-31T12:00:00Z',
    observe: isPlanned,
    before: false,
    after: true,
  },
  backupSchedule: {
    given: [...on, 'backupSchedule=0 0 29 2 *'],
    to: '* * * * * *',
    observe: hasNewBackup,
    before: false,
    after: true,
  },
};

async function hasNewBackup(world: OptionWorld): Promise<boolean> {
  const lastAfterPause = async (): Promise<string | undefined> => {
    await sleep(world.runtime.clock, 5000);
    return (await infoOf(world)).get('backupLastTimestamp');
  };
  return (await lastAfterPause()) !== (await lastAfterPause());
}

async function infoOf(world: OptionWorld): Promise<ReadonlyMap<string, string>> {
  return kvTable.decode((await world.ask('GET_BROKER_RUNTIME_INFO', {})).body).table;
}
