/**
 * Keeps a broker's name when its volume moves to a new container. A broker without a configured name is
 * named after its machine, and a new container is a new machine. So the broker takes the name from its
 * store, because clients know the messages under that name.
 */
import type { Runtime } from '../../runtime/mod.ts';
import { ownerOf } from '../../store/mod.ts';
import type { BrokerConfig } from '../config.ts';

/** Replaces the names that are not in `given` by the names from the store, and returns `config`. */
export function withStoredNames(
  { disk, log }: Pick<Runtime, 'disk' | 'log'>,
  config: BrokerConfig,
  given: ReadonlySet<string>,
): BrokerConfig {
  const owner = ownerOf(disk, config.storePathRootDir);
  if (owner === undefined) return config;
  const brokerName = given.has('brokerName') ? config.brokerName : owner.brokerName;
  const brokerClusterName = given.has('brokerClusterName')
    ? config.brokerClusterName
    : owner.clusterName;
  if (brokerName === config.brokerName && brokerClusterName === config.brokerClusterName) {
    return config;
  }
  log.info('The broker takes its name from the store', { brokerName, brokerClusterName });
  // Change `config` in place, because the caller must see later changes of live options.
  return Object.assign(config, { brokerName, brokerClusterName });
}
