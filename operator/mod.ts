export type { Operator, OperatorOptions } from './main.ts';
export { type OperatorConfig, operatorSchema } from './options.ts';
export { startOperator } from './start.ts';
export { DAMAGED_EXIT } from './workloads/backup/check/outcome.ts';
export { WRONG_IDENTITY } from './workloads/core/pod-facts.ts';
