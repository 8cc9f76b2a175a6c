/** Options of replication, and of groups whose master is elected by controllers. */
import { addresses, bytes, flag, integer, port, text } from '../../runtime/config/mod.ts';
import { BY_GROUP_SIZE, impliedInSyncReplicas } from '../storing/implied-copies.ts';

const INT_MAX = 2 ** 31 - 1;
const milliseconds = { min: 1, max: INT_MAX };
const KiB = 1024;
const MiB = 1024 * KiB;

export const replicating = {
  haListenPort: port({
    fallback: {
      says: '`listenPort` + 1',
      of: (known) => known.integer('listenPort') + 1,
    },
    doc: 'Port on which a master sends its log to its slaves.',
  }),
  replicationPortOpen: flag({
    fallback: false,
    doc: "Whether anybody may copy the log from `haListenPort`, even with authentication, the servers' user or enforced TLS. RocketMQ's replicas need it. The log holds all messages and passwords.",
  }),
  haMasterAddress: text({
    fallback: '',
    pattern: /^(?:\S+:\d{1,5})?$/,
    expected: 'an address with a port, such as 10.0.0.5:10912',
    doc: "The address from which a slave copies the log. By default, name servers report the group's master.",
  }),
  haSendHeartbeatInterval: integer({
    fallback: 5000,
    ...milliseconds,
    live: true,
    doc: 'Milliseconds without traffic after which master and slave send a heartbeat to each other.',
  }),
  haHousekeepingInterval: integer({
    fallback: 20_000,
    ...milliseconds,
    live: true,
    doc: 'Milliseconds without traffic after which master and slave close their connection.',
  }),
  haTransferBatchSize: bytes({
    fallback: 32 * KiB,
    min: KiB,
    max: 2 * MiB,
    live: true,
    doc: 'Maximum number of bytes of the log in one frame to a slave.',
  }),
  inSyncReplicas: integer({
    fallback: impliedInSyncReplicas,
    min: 1,
    max: 16,
    live: true,
    doc: 'With SYNC_MASTER, the number of brokers, including the master, that must have a message before its sender is answered. With too few slaves, the master stores the message and answers SLAVE_NOT_AVAILABLE. RocketMQ 5 has 1.',
  }),
  slaveTimeout: integer({
    fallback: 3000,
    ...milliseconds,
    live: true,
    doc: 'Milliseconds that a send waits for slaves. After that, a configured master answers that the message is stored, but not on enough slaves. An elected master answers with an error.',
  }),
  slaveReadEnable: flag({
    fallback: false,
    live: true,
    doc: 'Whether consumers can read from a slave. The master then redirects consumers that are far behind (see `accessMessageInMemoryMaxRatio`).',
  }),
  haMaxTimeSlaveNotCatchup: integer({
    java: 'long',
    fallback: 2000,
    ...milliseconds,
    live: true,
    doc: 'With a controller, milliseconds that a replica may lack messages before it no longer counts as in sync. RocketMQ waits 15,000. Unless a majority is enough, senders wait for such a replica all that time.',
  }),
};

export const electing = {
  enableControllerMode: flag({
    fallback: false,
    doc: 'Whether controllers decide which broker of the group is the master. `brokerRole` and `brokerId` then have no effect.',
  }),
  controllerAddr: addresses({
    fallback: { says: 'none', of: () => [] },
    live: true,
    doc: 'The controllers, as `host:port` separated by ";".',
  }),
  brokerZones: text({
    fallback: '',
    pattern: /^(?:\d+:[^\s:;]+(?:;\d+:[^\s:;]+)*)?$/,
    expected: 'ids with zones, such as 1:east;2:west',
    live: true,
    doc: 'With a controller or DLedger, the zone of each broker of the group, by its id. A consumer that names its zone then reads from the slave there, unless the master is there too. An option of Gantry.',
  }),
  groupAddress: text({
    fallback: '',
    pattern: /^(?:\S+:\d{1,5})?$/,
    expected: 'an address with a port, such as 10.0.0.9:10911',
    doc: 'With a controller or DLedger, an address that the master of the group takes over. Name servers give it to clients, which so find a new master at once and not only with the next route. It must be free on the machine of each broker, and lead to the master. An option of Gantry.',
  }),
  groupListenPort: integer({
    fallback: 0,
    min: 0,
    max: 65_535,
    doc: 'With a controller or DLedger, a port on which every broker of the group takes clients of the master: the others pass their connections on. Put a load balancer in front of these ports and name it in `groupAddress`, which then no broker takes over. 0: none. An option of Gantry.',
  }),
  groupRedirectsMax: integer({
    fallback: 30,
    min: 0,
    max: 1000,
    live: true,
    doc: 'With `groupListenPort`, how often in a row the master asks a client that reaches it through another broker to connect again. It asks once for each heartbeat. 0: never. An option of Gantry.',
  }),
  groupReconnectMillis: integer({
    fallback: 0,
    min: 0,
    max: 3_600_000,
    live: true,
    doc: 'For a load balancer that follows the master: this long after an election, the other brokers close the connections that they pass on, so that these clients connect to the master itself. 0: never. An option of Gantry.',
  }),
  allAckInSyncStateSet: flag({
    fallback: true,
    live: true,
    doc: 'With a controller, whether a sender is answered only when no election can lose the message: every replica in sync has it, or see `enableMajorityAck`. Without it, which is the default of RocketMQ, an election can lose acknowledged messages.',
  }),
  enableMajorityAck: flag({
    fallback: true,
    live: true,
    doc: 'With `allAckInSyncStateSet`, whether a sender waits for only `minInSyncReplicas` brokers, if these are a majority of those in sync. It has no effect while a broker in sync or a controller is RocketMQ. An option of Gantry.',
  }),
  minInSyncReplicas: integer({
    fallback: BY_GROUP_SIZE,
    live: true,
    min: BY_GROUP_SIZE,
    max: 16,
    doc: 'With a controller or `enableAutoInSyncReplicas`, the number of brokers, including the master, that must be in sync. With fewer, sends are refused. 0: with `allAckInSyncStateSet`, a majority if `totalReplicas` is 3 or more, or once three brokers have been in sync, and otherwise 1.',
  }),
  brokerElectionPriority: integer({
    fallback: INT_MAX,
    min: 0,
    max: INT_MAX,
    live: true,
    doc: 'Of brokers with equally long logs, the one with the lowest number is elected.',
  }),
  brokerHeartbeatInterval: integer({
    java: 'long',
    fallback: 250,
    ...milliseconds,
    doc: 'Milliseconds between two heartbeats to the controllers, or with `enableSlaveActingMaster` to the name servers; four times as often as in RocketMQ, to match the shorter timeout.',
  }),
  controllerHeartBeatTimeoutMills: integer({
    java: 'long',
    fallback: {
      says: '1200, or four heartbeat intervals if that is more',
      of: (known) =>
        Math.min(INT_MAX, Math.max(1200, 4 * known.integer('brokerHeartbeatInterval'))),
    },
    ...milliseconds,
    live: true,
    doc: 'Milliseconds without a heartbeat after which controllers elect another master; at least two heartbeat intervals. They give more time to a broker that is late again and again. RocketMQ waits 10,000, in which the group takes no messages.',
  }),
  syncBrokerMetadataPeriod: integer({
    java: 'long',
    fallback: 1000,
    ...milliseconds,
    doc: 'Milliseconds between two requests to the controllers for the current master. They also send notifications; this is the longest delay if one is lost. RocketMQ waits 5,000.',
  }),
};
