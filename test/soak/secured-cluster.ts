/**
 * The servers of a soak: those of `test/chaos` and two proxies, all with TLS, users and rules.
 *
 * The shortest retention time is an hour, so small disks limit the log instead. All files are small, so
 * that files of every kind are created and removed within minutes.
 */
import { specOf } from '../chaos/group.ts';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import { DELAY_LEVELS } from './kinds.ts';

const DISK_BYTES = 128 << 20;

const settings = [
  'autoCreateTopicEnable=false',
  // The log then has the messages of about two minutes.
  'diskSpaceCleanForciblyRatio=30',
  'cleanFileForciblyEnable=true',
  `mappedFileSizeCommitLog=${1 << 20}`,
  'mappedFileSizeConsumeQueue=4000',
  'mappedFileSizeTimerLog=16384',
  'maxMessageSize=65536',
  'maxHashSlotNum=2000',
  'maxIndexNum=8000',
  'compactionScheduleInternal=10000',
  'compactionMappedFileSize=131072',
  'compactionCqMappedFileSize=9200',
  `messageDelayLevel=${DELAY_LEVELS}`,
  'transactionTimeOut=1000',
  'transactionCheckInterval=2000',
  'transactionCheckMax=100',
];

/** The first server of each role is lasting. */
export async function startSecuredCluster(): Promise<ProcessCluster> {
  const spec = specOf({ settings });
  const cluster = await ProcessCluster.start(
    {
      ...spec,
      proxies: 2,
      security: 'users and TLS',
      settings: { ...spec.settings, proxy: ['httpEnabled=true'] },
    },
    { hasNamespaces: true, hasGroupAddresses: true, diskBytes: DISK_BYTES },
  );
  for (const server of cluster.servers) {
    server.isLasting = server === cluster.servers.find(({ role }) => role === server.role);
  }
  return cluster;
}
