export type { BrokerGroup } from './commands.ts';
export { type ControllerConfig, controllerSchema } from './config.ts';
export { type Controller, startController } from './main.ts';
export { completeReplicas, laggingMaxOf } from './safety.ts';
