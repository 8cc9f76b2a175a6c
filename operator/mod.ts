export { DAMAGED_EXIT } from './backup/check/outcome.ts';
export type { Operator, OperatorOptions } from './main.ts';
export { type OperatorConfig, operatorSchema } from './options.ts';
export { startOperator } from './start.ts';
export { WRONG_IDENTITY } from './workload/pod-facts.ts';
