export { findUnsupportedParts, hasRocketmqCrashed } from '../store/mod.ts';
export { backUp, keyIdsOfStore } from './backup/back-up.ts';
export { listBackups, neededKeyIds } from './backup/catalog.ts';
export { windowsOf } from './backup/coverage.ts';
export { decryptArchive, encryptArchive } from './backup/encrypted-archive.ts';
export { removeExpired, removeWithKey } from './backup/pruning.ts';
export { restore } from './backup/restore.ts';
export { bucketOf } from './backups.ts';
export { type BrokerConfig, brokerSchema } from './config.ts';
export { KeyFile, makeKeyLine } from './keys/key-file.ts';
export { type Broker, type BrokerOptions, FAST_PORT_BELOW, startBroker } from './main.ts';
export { peersOf } from './options/dledger.ts';
export { logFoldersOf } from './options/storing.ts';
export { commonEnd, type Epoch } from './replication/epochs.ts';
export { restoreFromBucket } from './restoring.ts';
export { findStoreMisfits, offlineStoreOptions } from './store-options.ts';
export { withStoredNames } from './stored-names.ts';
export { convertTieredStore } from './tier/converting/conversion.ts';
export {
  type RunUpload,
  runUpload,
  type UploadJob,
  type UploadOutcome,
} from './tier/upload-job.ts';
export { judgeAttribute, TOPIC_ATTRIBUTES } from './topics/attributes.ts';
