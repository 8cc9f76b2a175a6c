/**
 * Finds the brokers that use a cluster's servers without its identity: RocketMQ's brokers during a
 * move, and separate BrokerSets. Servers that refuse unsigned calls would lock these brokers out.
 */
import {
  NAME_SERVER_PORT,
  readObject,
  securityNames,
  serversSignIn,
} from '../../../manifest/mod.ts';
import { formatAddress } from '../../../runtime/mod.ts';
import { resources } from '../../kube/mod.ts';
import { signedIn } from '../../security/signed-in.ts';
import { podsOfComponent } from '../../workloads/core/observe.ts';
import { podFacts } from '../../workloads/core/pod-facts.ts';
import { groupCountOf, isOwn, type LiveComponent } from '../components.ts';
import type { Securing } from './securing.ts';

/** RocketMQ's brokers register at least once a minute, so a younger name server may lack them. */
const REGISTERED_MS = 70_000;

type Reference = { readonly ref?: { readonly name?: string } };
type LiveSet = LiveComponent & {
  readonly spec: { readonly nameServers?: Reference; readonly controllers?: Reference };
};

/** Their names, or undefined while that is unknown. Servers are asked only before they would close. */
export async function findGuests(securing: Securing): Promise<readonly string[] | undefined> {
  const { object, cluster, children, context } = securing;
  const { metadata, spec } = cluster;
  const isTolerant = children.some(({ security }) => security.auth?.logOnly === true);
  if (!isTolerant || spec.auth?.enabled === true || !serversSignIn(cluster)) return [];
  const sets = context.caches.of<LiveSet>(resources.brokerSets).all(metadata.namespace);
  const { serverSecret } = securityNames(metadata);
  const isMember = (set: LiveSet): boolean =>
    isOwn(set, object) || set.spec.auth?.serverSecretName === serverSecret;
  const separate = sets.filter((set) => !isMember(set) && refersTo(set, metadata.name));
  if (separate.length > 0) return separate.map((set) => `BrokerSet/${set.metadata.name}`);
  const members = new Set(sets.filter(isMember).flatMap(groupsOf));
  return (await findRoutedGroups(securing))?.filter((group) => !members.has(group));
}

function refersTo({ spec: { nameServers, controllers } }: LiveSet, cluster: string): boolean {
  return [nameServers, controllers].some((one) => one?.ref?.name === cluster);
}

function groupsOf(set: LiveSet): string[] {
  const [prefix, length] = groupCountOf(set.metadata.name, set);
  return Array.from({ length }, (_, index) => `${prefix}-${index}`);
}

async function findRoutedGroups({ cluster: { metadata }, context }: Securing) {
  const live = context.caches.of(resources.nameServers).find(metadata);
  const read = readObject('NameServer', live);
  const pods = podsOfComponent('nameserver', metadata, context).map(podFacts);
  if (!('manifest' in read) || pods.length === 0) return undefined;
  const { access, clock, signal } = await signedIn(context, metadata.namespace, read.manifest.spec);
  const answers = await Promise.all(
    pods.map(async ({ ip: host, isReady, readinessSinceMs }) => {
      const knowsAll = isReady && clock.wallMs() - readinessSinceMs >= REGISTERED_MS;
      if (host === undefined || !knowsAll) return undefined;
      return await access.routedBrokers(formatAddress({ host, port: NAME_SERVER_PORT }), signal);
    }),
  );
  if (answers.includes(undefined)) return undefined;
  const names = answers.flatMap((brokers = []) => brokers.map(({ brokerName }) => brokerName));
  return [...new Set(names)].sort();
}
