export { backUp } from './backup/back-up.ts';
export { restore } from './backup/restore.ts';
export { type BrokerConfig, brokerSchema } from './config.ts';
export { readExpression } from './filters/expression.ts';
export { FAILED } from './filters/values.ts';
export { FilterSyntaxError } from './filters/words.ts';
export { type Broker, type BrokerOptions, startBroker } from './main.ts';
export { ElectedMasterReplication } from './replication/elected-master.ts';
export { commonEnd, type Epoch } from './replication/epochs.ts';
