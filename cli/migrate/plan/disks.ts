/** Finds brokers whose disk is so full that this version would soon refuse sends. */
import { findLackOfRoom, findUsedDisk, runsBefore04, type UsedDisk } from '../../../admin/mod.ts';
import { type BrokerConfig, logFoldersOf } from '../../../broker/mod.ts';
import type { Disk } from '../../../runtime/mod.ts';
import type { Settings, Survey } from './survey.ts';

const REMEDY =
  'Gantry refuses sends instead of removing unread messages. Enlarge the disk, or lower fileReservedTime. To go on removing them, write cleanFileForciblyEnable=true in the file of the broker, and check that file with -c';

/** A running broker does not show whether `cleanFileForciblyEnable` is in its file, or a default. */
export function judgeReportedDisk(
  survey: Survey,
  subject: string,
  config: BrokerConfig,
  runtimeInfo: Settings,
): void {
  const used = findUsedDisk(runtimeInfo);
  if (used !== undefined && runsBefore04(runtimeInfo)) judgeDisk(survey, subject, config, used);
}

/** Looks at the emptiest folder of the log on this machine, because new files can go there. */
export function judgeOwnDisk(
  survey: Survey,
  { settings, subject }: { readonly subject: string; readonly settings: Settings },
  config: BrokerConfig,
  disk: Disk,
): void {
  if (settings.get('cleanFileForciblyEnable')?.toLowerCase() === 'true') return;
  const folders = config.enableDLegerCommitLog
    ? [config.storePathRootDir]
    : logFoldersOf(config).writable;
  const [emptiest] = folders
    .filter((folder) => disk.exists(folder))
    .map((folder) => disk.space(folder))
    .map(({ freeBytes, totalBytes }) => ({ totalBytes, usedRatio: 1 - freeBytes / totalBytes }))
    .toSorted((one, other) => one.usedRatio - other.usedRatio);
  if (emptiest !== undefined) judgeDisk(survey, subject, config, emptiest);
}

function judgeDisk(survey: Survey, subject: string, config: BrokerConfig, used: UsedDisk): void {
  const lack = findLackOfRoom(used, {
    cleanAt: config.diskMaxUsedSpaceRatio,
    forceCleanAt: config.diskSpaceCleanForciblyRatio,
    rejectAt: config.diskSpaceWarningLevelRatio,
  });
  if (lack !== undefined) survey.add('blocks', subject, `its disk is ${lack}. ${REMEDY}`);
}
