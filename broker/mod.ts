export { findUnsupportedParts, hasRocketmqCrashed } from '../store/mod.ts';
export { backUp, keyIdsOfStore } from './backup/back-up.ts';
export { bucketOf } from './backup/backups.ts';
export { type Backup, listBackups, neededKeyIds } from './backup/catalog.ts';
export { choose as chooseBackups } from './backup/choice.ts';
export { windowsOf } from './backup/coverage.ts';
export { decryptArchive, encryptArchive } from './backup/encrypted-archive.ts';
export { HiddenObjects } from './backup/hidden-objects.ts';
export { removeExpired, removeWithKey } from './backup/pruning.ts';
export { restore } from './backup/restore.ts';
export { restoreFromBucket } from './backup/restoring.ts';
export { checkBackup } from './backup-check/check.ts';
export { NameServerList } from './cluster/name-server-list.ts';
export { type BrokerConfig, brokerSchema } from './config.ts';
export {
  ControllerRegistration,
  type GroupState,
  stateOf,
} from './failover/controller-registration.ts';
export { Controllers } from './failover/controllers.ts';
export { FAST_PORT_BELOW } from './kernel/server.ts';
export { KeyFile, makeKeyLine } from './keys/key-file.ts';
export { PasswordKeys } from './keys/password-keys.ts';
export { type Broker, type BrokerOptions, startBroker } from './main.ts';
export { peersOf } from './options/dledger.ts';
export { inSyncMinOf } from './options/implied-copies.ts';
export { logFoldersOf } from './options/storing.ts';
export { Registration } from './registration/registration.ts';
export { commonEnd, type Epoch } from './replication/epochs.ts';
export { ReplicaGate } from './replication/replica-gate.ts';
export { findStoreMismatches, offlineStoreOptions } from './storing/store-options.ts';
export { withStoredNames } from './storing/stored-names.ts';
export { convertTieredStore } from './tier/converting/conversion.ts';
export { type ReadJob, runRead } from './tier/read-job.ts';
export type { TierThreads } from './tier/tiering.ts';
export { runUpload, type UploadJob } from './tier/upload-job.ts';
export { judgeAttribute, TOPIC_ATTRIBUTES } from './topics/attributes.ts';
export { Topics } from './topics/topics.ts';
