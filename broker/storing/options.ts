/** Options of the store: its files, how safely it keeps messages, and when it removes them. */
import {
  bytes,
  flag,
  flagOr,
  integer,
  oneOf,
  path,
  paths,
  shareOptions,
  text,
} from '../../runtime/config/mod.ts';
import { impliedFlush } from './implied-copies.ts';

const INT_MAX = 2 ** 31 - 1;
const milliseconds = { min: 1, max: INT_MAX };
const KiB = 1024;
const MiB = 1024 * KiB;
const GiB = 1024 * MiB;

export const storing = {
  storePathRootDir: path({
    fallback: { says: '$HOME/store', of: ({ host }) => `${host.homeFolder}/store` },
    doc: 'The folder of the store, with log, queues, index and metadata.',
  }),
  storePathCommitLog: paths({
    fallback: {
      says: 'the folder commitlog of storePathRootDir',
      of: (known) => `${known.text('storePathRootDir')}/commitlog`,
    },
    doc: 'The folder of the commit log, if it is not in the store’s folder. New files go to several folders in turn, except to those whose disk is above `diskSpaceCleanForciblyRatio`.',
  }),
  readOnlyCommitLogStorePaths: paths({
    fallback: '',
    doc: 'Folders that have files of the commit log and get no new ones. Their files are removed when they expire.',
  }),
  restoredFromCluster: text({
    fallback: '',
    doc: 'Name of a cluster whose backup was restored under another name: its stores are accepted, and belong to this broker from then on. Other stores that belong to another broker are refused.',
  }),
  mappedFileSizeCommitLog: bytes({
    fallback: GiB,
    min: 64 * KiB,
    max: 2 * GiB - 1,
    doc: 'Size of a commit log file. It cannot be changed for an existing store. If it is not set, a store keeps its size and a new broker takes that of its group. Otherwise it is halved until 18 files fit on the disk, down to 32 MiB.',
  }),
  mappedFileSizeConsumeQueue: bytes({
    fallback: 6_000_000,
    min: 20,
    max: GiB,
    doc: 'Size of a consume queue file. It cannot be changed for an existing store.',
  }),
  mapperFileSizeBatchConsumeQueue: bytes({
    fallback: 13_800_000,
    min: 46,
    max: GiB,
    doc: 'Size of a consume queue file of topics with `queue.type=BatchCQ`, rounded up to a multiple of 46. It cannot be changed for an existing store.',
  }),
  leavePendingMessages: flag({
    fallback: false,
    doc: 'Has no effect: messages that were popped from RocketMQ and not acknowledged are always delivered again. An option of Gantry.',
  }),
  flushDiskType: oneOf(['SYNC_FLUSH', 'ASYNC_FLUSH'], {
    fallback: impliedFlush,
    doc: 'Whether a send is answered only when the message is on disk (SYNC_FLUSH). RocketMQ has ASYNC_FLUSH.',
  }),
  ...shareOptions,
  requestGatheringMicros: integer({
    fallback: 0,
    min: 0,
    max: 5000,
    live: true,
    doc: 'Microseconds that a request may wait to be handled together with others, which saves CPU at moderate load and adds latency. Try 400 for a single broker, and 3000 for a group with TLS. A send that needs the disk or slaves waits twice. There is no wait at low load, or if the rate of a busy client falls. 0 switches it off. An option of Gantry.',
  }),
  enabledAppendPropCRC: flag({
    fallback: false,
    doc: 'Whether a broker without replicas stores a checksum over each whole record. Brokers of a replicated group always do.',
  }),
  logScanBytesPerSecond: bytes({
    fallback: 4 * MiB,
    min: 0,
    max: 16 * GiB,
    doc: 'How fast a broker of a replicated group reads its log in the background, and also its compacted files, to find and repair damage. 0 switches that off.',
  }),
  flushIntervalCommitLog: integer({
    fallback: 10,
    ...milliseconds,
    live: true,
    doc: 'Milliseconds between two syncs of the log while it grows. RocketMQ’s default is 500. With 10, a power failure loses fewer messages and the slowest answers are faster.',
  }),
  syncFlushTimeout: integer({
    fallback: 5000,
    ...milliseconds,
    live: true,
    doc: 'Milliseconds that a send waits for the disk with SYNC_FLUSH.',
  }),
  messageIndexEnable: flag({ fallback: true, doc: 'Whether messages can be found by key.' }),
  maxHashSlotNum: integer({
    fallback: 5_000_000,
    min: 1,
    max: 100_000_000,
    doc: 'Number of hash slots in an index file. It cannot be changed for an existing store.',
  }),
  maxIndexNum: integer({
    fallback: 20_000_000,
    min: 2,
    max: 100_000_000,
    doc: 'Number of entries in an index file. It cannot be changed for an existing store.',
  }),
};

export const cleaning = {
  deleteWhen: text({
    fallback: '04',
    pattern: /^\d{1,2}(?:;\d{1,2})*;?$/,
    expected: 'hours of the day as 04 or 03;04',
    live: true,
    doc: 'Hours of the day in which expired files are removed.',
  }),
  fileReservedTime: integer({
    fallback: 72,
    min: 0,
    max: INT_MAX,
    live: true,
    doc: 'Hours to keep messages. With 0, all but the newest file of the log is removed at the hours of `deleteWhen`. A file stays longer while a delayed message, an open transaction or an unacknowledged message needs it. Below `diskMaxUsedSpaceRatio`, it also stays while a group has not read it.',
  }),
  cleanFileForciblyEnable: flagOr('whenRead', {
    fallback: 'whenRead',
    live: true,
    doc: 'Whether the oldest file may be removed before it has expired, if the disk fills up. With `whenRead`, only if nobody waits for its messages; otherwise sends are refused. With `true`, RocketMQ’s default, unread messages are lost. See also `diskSharesEnable`.',
  }),
  diskSharesEnable: flag({
    fallback: true,
    live: true,
    doc: 'If there are tenants: whether each has a share of the disk. No file is then removed before it has expired, and a full disk refuses sends.',
  }),
  cleanResourceInterval: integer({
    fallback: 10_000,
    ...milliseconds,
    doc: 'Milliseconds between two checks of the disk.',
  }),
  compactionScheduleInternal: integer({
    fallback: 900_000,
    min: 1000,
    max: INT_MAX,
    doc: 'Milliseconds between two checks for queues of compacted topics that are worth compacting.',
  }),
  compactionMappedFileSize: integer({
    fallback: 104_857_600,
    min: 1024,
    max: 1_073_741_824,
    doc: 'Bytes of a file with messages of a compacted queue. It is rounded to a multiple of `compactionCqMappedFileSize`, at least five times that.',
  }),
  compactionCqMappedFileSize: integer({
    fallback: 10_485_760,
    min: 460,
    max: 104_857_600,
    doc: 'Bytes of a file with the positions of such messages, 46 for each.',
  }),
  maxOffsetMapSize: integer({
    fallback: 104_857_600,
    min: 1024,
    max: INT_MAX,
    doc: 'Most bytes of memory for the keys of a compaction, 30 for each. More keys take several passes.',
  }),
  diskMaxUsedSpaceRatio: integer({
    fallback: 75,
    min: 10,
    max: 95,
    live: true,
    doc: 'Disk usage in percent above which expired files are removed at any hour, and even if a group has not read them.',
  }),
  diskSpaceCleanForciblyRatio: integer({
    fallback: 85,
    min: 30,
    max: 100,
    live: true,
    doc: 'Disk usage in percent above which the oldest file is removed early, as far as `cleanFileForciblyEnable` allows.',
  }),
  diskSpaceWarningLevelRatio: integer({
    fallback: 90,
    min: 35,
    max: 100,
    live: true,
    doc: 'Disk usage in percent above which sends are refused. Unless one of the three levels is lowered, 90 means less than 5 to 20 GiB free on a disk above 50 GiB.',
  }),
};

/** The folders of the commit log. No folder is in both lists. */
export function logFoldersOf(config: {
  readonly storePathCommitLog: string;
  readonly readOnlyCommitLogStorePaths: string;
}): { readonly writable: string[]; readonly readOnly: string[] } {
  const split = (list: string): string[] => [
    ...new Set(list.split(',').filter((one) => one !== '')),
  ];
  const readOnly = split(config.readOnlyCommitLogStorePaths);
  const writable = split(config.storePathCommitLog).filter((one) => !readOnly.includes(one));
  return { writable, readOnly };
}
