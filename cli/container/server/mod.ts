export {
  brokerFilesOf,
  type ContainerConfig,
  containerSchema,
  INHERITED_KEYS,
  keysWithoutEffect,
} from './config.ts';
export { type Container, type ContainerOptions, startContainer } from './main.ts';
export {
  type BrokerFacts,
  type BrokerIdentity,
  formatIdentity,
  type HostedBroker,
  type Inherited,
  type OpenBroker,
} from './member.ts';
