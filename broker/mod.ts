export { findUnsupportedParts, hasRocketmqCrashed } from '../store/mod.ts';
export { NameServerList } from './clients/peers/name-server-list.ts';
export { OtherBrokers } from './clients/peers/other-brokers.ts';
export { type BrokerConfig, brokerSchema } from './config.ts';
export { backUp, keyIdsOfStore } from './features/backup/back-up.ts';
export { bucketOf } from './features/backup/backups.ts';
export { type Backup, listBackups, neededKeyIds } from './features/backup/catalog.ts';
export { choose as chooseBackups } from './features/backup/choice.ts';
export { windowsOf } from './features/backup/coverage.ts';
export { decryptArchive, encryptArchive } from './features/backup/encrypted-archive.ts';
export { HiddenObjects } from './features/backup/hidden-objects.ts';
export { removeExpired, removeWithKey } from './features/backup/pruning.ts';
export { restore } from './features/backup/restore.ts';
export { restoreFromBucket } from './features/backup/restoring.ts';
export { checkBackup } from './features/tier/backup-check/check.ts';
export { convertTieredStore } from './features/tier/converting/conversion.ts';
export { type ReadJob, runRead } from './features/tier/read-job.ts';
export type { TierThreads } from './features/tier/tiering.ts';
export { runUpload, type UploadJob } from './features/tier/upload-job.ts';
export { FAST_PORT_BELOW } from './kernel/server.ts';
export { type Broker, type BrokerOptions, startBroker } from './main.ts';
export {
  ControllerRegistration,
  type GroupState,
  stateOf,
} from './replication/controllers/controller-registration.ts';
export { Controllers } from './replication/controllers/controllers.ts';
export { peersOf } from './replication/dledger/options.ts';
export { commonEnd, type Epoch } from './replication/epochs.ts';
export { Registration } from './replication/registration/registration.ts';
export { ReplicaGate } from './replication/replica-gate.ts';
export { KeyFile, makeKeyLine } from './security/keys/key-file.ts';
export { PasswordKeys } from './security/keys/password-keys.ts';
export { inSyncMinOf } from './storing/implied-copies.ts';
export { logFoldersOf } from './storing/options.ts';
export { findStoreMismatches, offlineStoreOptions } from './storing/store-options.ts';
export { withStoredNames } from './storing/stored-names.ts';
export { judgeAttribute, TOPIC_ATTRIBUTES } from './tables/topics/attributes.ts';
export { Topics } from './tables/topics/topics.ts';
