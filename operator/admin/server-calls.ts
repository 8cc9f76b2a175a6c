/** The part of `ClusterAccess` about the state and settings of brokers, name servers and controllers. */
import { type DirectAdmin, lossOfElection } from '../../client/mod.ts';
import { brokerFactsOf, replicaSetsOf } from './answers.ts';
import { ask, change, type Poll } from './call-results.ts';
import type { ClusterAccess } from './cluster-access.ts';

/** A master waits for its replicas before it hands over, for three seconds at most. */
const HANDOVER_TIMEOUT_MS = 10_000;

export function serverCalls(admin: DirectAdmin, poll: Poll) {
  return {
    brokerFacts: (address, signal) =>
      poll(address, signal, async (limits) => {
        const config = await admin.brokerConfig(address, limits);
        return brokerFactsOf(config, await admin.runtimeInfo(address, limits));
      }),
    brokerConfig: (address, signal) =>
      poll(address, signal, async (limits) =>
        Object.fromEntries(await admin.brokerConfig(address, limits)),
      ),
    updateBrokerConfig: (address, changes, signal) =>
      change(signal, () => admin.updateBrokerConfig(address, changes, { signal })),
    handOver: (address, to, signal) => {
      const limits = { signal, timeoutMs: HANDOVER_TIMEOUT_MS };
      return change(signal, () => admin.handOver(address, limits, to));
    },
    routedBrokers: (nameServer, signal) =>
      poll(nameServer, signal, async (limits) => {
        const { brokers } = await admin.clusterInfo(nameServer, limits);
        return Array.from(brokers.values(), ({ brokerName, cluster, addresses }) => {
          return { brokerName, clusterName: cluster, addresses };
        });
      }),
    nameServerConfig: (nameServer, signal) =>
      poll(nameServer, signal, async (limits) =>
        Object.fromEntries(await admin.nameServerConfig(nameServer, limits)),
      ),
    updateNameServerConfig: (nameServer, changes, signal) =>
      change(signal, () => admin.updateNameServerConfig(nameServer, changes, { signal })),
  } satisfies Partial<ClusterAccess>;
}

export function controllerCalls(admin: DirectAdmin, poll: Poll) {
  return {
    controllerFacts: (address, signal) =>
      poll(address, signal, (limits) => admin.controllerState(address, limits)),
    controllerConfig: (address, signal) =>
      poll(address, signal, async (limits) =>
        Object.fromEntries(await admin.controllerConfig(address, limits)),
      ),
    updateControllerConfig: (address, changes, signal) =>
      change(signal, () => admin.updateControllerConfig(address, changes, { signal })),
    // Not `poll`: a controller that is not the leader refuses, which must not count as a timeout.
    replicas: (controller, groups, signal) =>
      ask(signal, async () => replicaSetsOf(await admin.replicas(controller, groups, { signal }))),
    forgetReplicas: (controller, replicas, signal) =>
      change(signal, () => admin.forgetReplicas(controller, replicas, { signal })),
    previewElection: (controller, brokerName, signal) =>
      ask(signal, async () => {
        const election = await admin.forceElection(controller, { brokerName }, { signal });
        const { brokerId, masterEpoch, replicas } = election;
        const hasCompleteBroker = replicas.some((one) => one.isAlive && one.wasComplete);
        return { brokerId, masterEpoch, hasCompleteBroker, ...lossOfElection(election) };
      }),
    forceElection: (controller, { group: brokerName, brokerId, masterEpoch }, signal) =>
      change(signal, async () => {
        await admin.forceElection(controller, { brokerName, brokerId, masterEpoch }, { signal });
      }),
  } satisfies Partial<ClusterAccess>;
}
