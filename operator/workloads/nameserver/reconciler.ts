/**
 * `NameServer`: one StatefulSet whose pods are independent name servers. A pod may be replaced whenever
 * another pod answers, because brokers register all their data again.
 */
import {
  type KeyTable,
  NAME_SERVER_FILE,
  NAME_SERVER_PORT,
  type NameServer,
  type NameServerStatus,
  nameServerAddresses,
  nameServerObjects,
  nameServerProperties,
  readObject,
  workloadName,
} from '../../../manifest/mod.ts';
import { formatAddress } from '../../../runtime/mod.ts';
import { type Reconciler, resources } from '../../kube/mod.ts';
import {
  followUnits,
  reconcileWorkload,
  UNIT_STEPS,
  type WorkloadKind,
} from '../core/reconciler.ts';
import { type LiveServers, type ObservedServers, observeServers } from '../core/servers/observe.ts';
import { planServers, type ServersPlan } from '../core/servers/plan.ts';
import { serversStatus } from '../core/servers/status.ts';
import { actOnUnit, type UnitAction } from '../core/unit-actions.ts';

type LiveNameServer = LiveServers<NameServerStatus>;

const component = 'nameserver';

export function nameServerReconciler(
  keys: KeyTable,
  images = 'gantry',
): Reconciler<LiveNameServer> {
  return {
    name: component,
    resource: resources.nameServers,
    owns: [
      resources.statefulSets,
      resources.services,
      resources.configMaps,
      resources.disruptionBudgets,
      resources.serviceAccounts,
    ],
    follows: followUnits(component),
    reconcile: async (object, context) =>
      object.metadata.deletionTimestamp === undefined
        ? reconcileWorkload(kind, object, context, { keys, images })
        : {},
  };
}

const kind: WorkloadKind<
  LiveNameServer,
  NameServer,
  ObservedServers<NameServer>,
  ServersPlan,
  UnitAction,
  NameServerStatus
> = {
  ...UNIT_STEPS,
  read: (object) => readObject('NameServer', object),
  observe: (object, manifest, context) =>
    observeServers(object, manifest, context, {
      component,
      setName: workloadName(manifest),
      file: NAME_SERVER_FILE,
      ask: async ({ ip }) => {
        const address = formatAddress({ host: ip, port: NAME_SERVER_PORT });
        const settings = await context.access.nameServerConfig(address, context.signal);
        return { settings, answers: settings === undefined ? undefined : true };
      },
      silent: { settings: undefined, answers: undefined },
    }),
  plan: (observed, keys) =>
    planServers(observed, keys, {
      component,
      port: NAME_SERVER_PORT,
      properties: propertiesOf(observed.manifest),
      othersGate: 'OtherNameServersHealthy',
      mustAnswer: 'Another',
      isRisky: isRisky(observed),
    }),
  objects: ({ manifest, plan: { shape }, context }) =>
    nameServerObjects(manifest, context.version, shape),
  act: (action, { object, observed: { servers: units }, context }) => {
    const { access, signal } = context;
    return actOnUnit(action, {
      object,
      context,
      units,
      processAt: (address) => ({
        update: (some) => access.updateNameServerConfig(address, some, signal),
        show: () => access.nameServerConfig(address, signal),
      }),
    });
  },
  statusOf: (facts) => ({
    ...serversStatus(facts, {
      component,
      noun: 'name servers',
      isRisky: isRisky(facts.observed),
    }),
    addresses: nameServerAddresses(facts.observed.manifest),
  }),
};

/** Options that make a new pod wait for brokers, which register in about a second if DNS is fast. */
const WAIT_FOR_BROKERS = { needWaitForService: 'true', waitSecondsForService: '5' };

/**
 * If there are several name servers, a new pod becomes ready only after the brokers have had time to
 * register. Otherwise its routes would be incomplete, and consumers would drop the missing queues.
 */
function propertiesOf({ spec }: NameServer): Record<string, string> {
  // If the user has set `needWaitForService`, leave both options to the user.
  const isWaiting = spec.replicas > 1 && spec.config['needWaitForService'] === undefined;
  return { ...(isWaiting && WAIT_FOR_BROKERS), ...nameServerProperties(spec) };
}

/** Whether replacing a pod interrupts clients, which is the case with a single name server. */
function isRisky({ manifest }: ObservedServers<NameServer>): boolean {
  return manifest.spec.replicas === 1;
}
