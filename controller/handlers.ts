/** The requests that a controller serves. Those about broker groups need the leader. */
import { changeSettings, formatAnswer, printConfig } from '../config/mod.ts';
import * as bodies from '../protocol/bodies/mod.ts';
import { controllerRequests, Failure, isOneway, responseCodes } from '../protocol/mod.ts';
import { decodeMessage, type Message } from '../raft/mod.ts';
import { type Handlers, NO_ANSWER, type Request } from '../remoting/mod.ts';
import { FIRST_ID, UNKNOWN_GROUP } from './broker-groups.ts';
import type { BrokerGroup } from './commands.ts';
import { controllerSchema } from './config.ts';
import { chooseBest, endsTerm } from './election-rules.ts';
import { type Heartbeat, heartbeatOf } from './live-brokers.ts';
import { findReasonToWait } from './lost-history.ts';
import type { MasterElection } from './master-election.ts';
import type { ControllerParts } from './parts.ts';
import { orThrow } from './proposals.ts';
import { completeReplicas, masterFieldsOf, safetyOf } from './safety.ts';

type Table = typeof controllerRequests;
type Name = keyof Table;
type Serve<N extends Name> = (
  request: Request<Table, N>,
  parts: Parts,
) => ReturnType<Handlers<Table>[N]>;

export interface Parts extends ControllerParts {
  readonly elections: MasterElection;
  /** The properties file of the controller, to which live changes are written. */
  readonly configFile: string | undefined;
}

/** Requests can never change these, whatever `configBlackList` says. */
const PROTECTED = ['configBlackList', 'configStorePath', 'rocketmqHome'];

export function controllerHandlers(parts: Parts): Handlers<Table> {
  const all: { readonly [N in Name]: Serve<N> } = { ...ofBrokers, ...ofOthers };
  const serve = <N extends Name>(request: Request<Table, N>) => {
    const { command, name } = request;
    const isPassed = parts.relay.isAsked(command) && name in ofBrokers && !isOneway(command);
    return isPassed ? passOn(request, parts) : all[name](request, parts);
  };
  return Object.fromEntries(Object.keys(all).map((name) => [name, serve])) as never;
}

async function passOn<N extends Name>(
  { command, connection, name }: Request<Table, N>,
  parts: Parts,
) {
  // A master relies on it that a request which it has given up takes no effect much later.
  const answer = await parts.relay.ask(command, () => parts.elections.hasJustWoken);
  if (answer) return { ...answer, header: controllerRequests[name].response.decode(answer.fields) };
  // A refusal would say that the request has had no effect, which is not known.
  connection.destroy();
  return NO_ANSWER;
}

/** What brokers send. Only these requests are passed on to the leader. */
const ofBrokers = {
  BROKER_HEARTBEAT({ command, connection, header }, { clock, elections, groups, live, relay }) {
    const broker = heartbeatOf(header);
    live.onHeartbeat(broker, connection, clock.monotonicMs());
    if (relay.isAsked(command) && !elections.hasJustWoken) {
      relay.passHeartbeat(command, connection);
      // The notice of the leader does not reach this broker.
      const group = groups.find(broker.brokerName);
      const isKnown = group?.replicas.get(broker.brokerId)?.address === broker.address;
      if (isKnown && group.masterEpoch > broker.masterEpoch) elections.notify(group, broker);
    }
    return { remark: 'Heart beat success' };
  },

  async CONTROLLER_GET_NEXT_BROKER_ID({ header }, { groups, proposals }) {
    const { clusterName, brokerName = '' } = header;
    await proposals.catchUp();
    const nextBrokerId = groups.find(brokerName)?.nextBrokerId ?? FIRST_ID;
    return { header: { clusterName, brokerName, nextBrokerId } };
  },

  async CONTROLLER_APPLY_BROKER_ID({ header }, { proposals }) {
    const { clusterName = '', brokerName = '', registerCheckCode: checkCode = '' } = header;
    const { appliedBrokerId: brokerId = 0, logEpoch: epoch = -1, logEnd = 0, groupSize } = header;
    const earlierLog = logEnd > 0 ? { epoch, maxOffset: logEnd, groupSize } : undefined;
    const kind = 'apply-broker-id';
    await proposals.propose({ kind, clusterName, brokerName, brokerId, checkCode, earlierLog });
    return { header: { clusterName, brokerName } };
  },

  async CONTROLLER_REGISTER_BROKER({ header }, parts) {
    const { elections, groups, live, proposals } = parts;
    const { brokerName = '', brokerId = 0, brokerAddress: address = '', startId } = header;
    const asker = { brokerName, brokerId, address, startId };
    if (startId !== undefined) requireOwnId(parts, asker);
    const before = await proposals.propose({ kind: 'register-broker', ...asker });
    const why = before.masterId === brokerId ? 'restarted' : 'betterLog';
    if (endsTerm(before, brokerId)) await elections.hold(brokerName, { why, brokerId });
    const group = groups.find(brokerName);
    if (group === undefined) throw new Failure('BrokerNotRegistered', UNKNOWN_GROUP);
    const master = (group.masterId === brokerId || live.hasMaster(group)) && masterFieldsOf(group);
    const body = bodies.syncStateSet.encode(group);
    return { header: { clusterName: group.clusterName, brokerName, ...master }, body };
  },

  async CONTROLLER_ALTER_SYNC_STATE_SET({ header, body }, parts) {
    const { clock, elections, groups, live, proposals } = parts;
    const { brokerName = '', masterBrokerId: masterId = 0, masterEpoch = 0 } = header;
    const { requiredCopies } = header;
    const asked = bodies.syncStateSet.decode(body);
    const outcome = await proposals.decide(brokerName, (propose) => {
      const [before, heard] = [groups.find(brokerName), live.idsOf(brokerName)];
      // Gantry's master proposes only replicas that follow it, whether the controllers hear them or
      // not. For others, a member that is not heard must not prevent the removal of a dead one.
      const present = before?.syncStateSet ?? [];
      const alive = requiredCopies === undefined ? [...heard, ...present] : asked.syncStateSet;
      const cause = { timestamp: clock.wallMs(), heard };
      const change = { brokerName, masterId, masterEpoch, ...asked, alive, requiredCopies, cause };
      const reason = before && findReasonToWait(before, change);
      if (!before || !reason) return propose({ kind: 'alter-sync-state-set', ...change });
      elections.warnOnce(before, 'A group takes no messages yet', reason);
      throw new Failure('AlterSyncStateSetFailed', reason);
    });
    const group = orThrow(outcome);
    const fields = { ...masterFieldsOf(group), newSyncStateSetEpoch: group.syncStateSetEpoch };
    return { header: fields, body: bodies.syncStateSet.encode(group) };
  },

  async CONTROLLER_ELECT_MASTER({ header }, { elections, groups }) {
    const { brokerName, designateElect } = header;
    // Java's controllers ask without a broker by sending -1.
    const brokerId = header.brokerId === -1 ? undefined : header.brokerId;
    const why = designateElect === true ? 'requested' : 'notAlive';
    const outcome = await elections.hold(brokerName, { why, brokerId });
    if (!(outcome instanceof Failure)) return answerToElection(outcome, true);
    const [group, { name, message: remark }] = [groups.find(brokerName), outcome];
    const code = responseCodes.CONTROLLER_MASTER_STILL_EXIST;
    if (group && name === 'MasterStillExists') return { code, remark, ...answerToElection(group) };
    const hasLost = name === 'MasterNotAvailable' && brokerId !== undefined;
    throw hasLost ? new Failure('ElectMasterFailed', remark) : outcome;
  },

  async CONTROLLER_GET_REPLICA_INFO({ header: { brokerName = '', brokerId, startId } }, parts) {
    await parts.proposals.catchUp();
    const group = parts.groups.find(brokerName);
    if (group === undefined) throw new Failure('BrokerMetadataNotFound', UNKNOWN_GROUP);
    if (brokerId !== undefined && !isRegistered(group, brokerId, startId)) {
      throw new Failure('BrokerNotRegistered', `Broker ${brokerId} must register again`);
    }
    const header = { ...masterFieldsOf(group), replicaCount: group.replicas.size };
    return { header, body: bodies.syncStateSet.encode(group) };
  },

  async CONTROLLER_GET_SYNC_STATE_DATA({ body }, { groups, live, proposals }) {
    const names = body.length === 0 ? [] : bodies.brokerNames.decode(body);
    if (names.length === 0) throw new Failure('InternalError', 'not set any response code');
    await proposals.catchUp();
    const entries = names
      .flatMap((name) => groups.find(name) ?? [])
      .map((group) => [group.brokerName, replicasOf(group, live.idsOf(group.brokerName))] as const);
    return { body: bodies.brokerReplicas.encode({ replicasInfoTable: new Map(entries) }) };
  },
} satisfies { readonly [N in Name]?: Serve<N> };

const ofOthers: { readonly [N in Exclude<Name, keyof typeof ofBrokers>]: Serve<N> } = {
  /** The first request is a preview. The second one names the epoch of the preview. */
  async CONTROLLER_FORCE_ELECTION({ header }, { elections, groups, live, proposals }) {
    const { brokerName, masterEpoch } = header;
    await proposals.catchUp();
    const group = groups.find(brokerName);
    if (group === undefined) {
      throw new Failure('BrokerMetadataNotFound', `There is no broker group "${brokerName}"`);
    }
    const { brokerId } = requireMaster(live.membersOf(group), header.brokerId);
    const replicas = Array.from(group.replicas, ([id, { address }]) => {
      const { confirmOffset, epoch, maxOffset } = live.lastOf(brokerName, id) ?? {};
      const isAlive = live.idsOf(brokerName).includes(id);
      const wasComplete = completeReplicas(group).includes(id);
      return { address, brokerId: id, confirmOffset, epoch, isAlive, maxOffset, wasComplete };
    });
    if (masterEpoch !== undefined) {
      orThrow(await elections.hold(brokerName, { why: 'forced', brokerId, seen: { masterEpoch } }));
    }
    return { body: bodies.forcedElection.encode({ ...group, brokerId, replicas }) };
  },

  async CONTROLLER_GET_ELECTION_HISTORY(_, { groups, proposals }) {
    await proposals.catchUp();
    const entries = groups.all.map(({ brokerName, clusterName, history = [] }) => {
      return [brokerName, { cluster: clusterName, events: history }] as const;
    });
    return { body: bodies.electionHistory.encode({ groups: new Map(entries) }) };
  },

  async CLEAN_BROKER_DATA({ header }, { live, proposals }) {
    const { brokerName, isCleanLivingBroker: mayBeAlive = false } = header;
    const brokerIds = idsOf(header.brokerControllerIdsToClean);
    const alive = live.idsOf(brokerName);
    await proposals.propose({ kind: 'clean-brokers', brokerName, brokerIds, alive, mayBeAlive });
    return {};
  },

  CONTROLLER_GET_METADATA_INFO: (_, { config, node }) => ({
    header: {
      group: config.controllerDLegerGroup,
      controllerLeaderId: node.leader?.id,
      controllerLeaderAddress: node.leader?.address,
      isLeader: node.isLeader,
      peers: node.members
        .filter(({ isLearner }) => isLearner !== true)
        .map(({ id, address }) => `${id}:${address};`)
        .join(''),
      term: node.term,
      passesOn: true,
    },
  }),

  UPDATE_CONTROLLER_CONFIG({ body }, { config, configFile: file, disk, log }) {
    const blackList = [...PROTECTED, ...config.configBlackList.split(';')];
    const place = { disk, log, file, blackList };
    const outcome = changeSettings(controllerSchema, config, body.toString(), place);
    if ('refused' in outcome) throw new Failure(outcome.refused, outcome.message);
    return {};
  },

  GET_CONTROLLER_CONFIG: (_, { config }) => ({
    body: Buffer.from(formatAnswer(printConfig(controllerSchema, config))),
  }),

  CONTROLLER_RAFT_MESSAGE({ connection, header, body }, { config, node, sender }) {
    const { controllerDLegerGroup: group, controllerDLegerSelfId: self } = config;
    const message = read(body);
    if (header.group !== group || message.to !== self) {
      const expected = `this is "${self}" of "${group}"; check controllerDLegerPeers`;
      const found = `"${message.to}" of "${header.group}"`;
      // An old DNS record may have led here. The sender looks the name up again.
      connection.destroy();
      throw new Failure('InvalidParameter', `Cannot take a message for ${found}: ${expected}`);
    }
    sender.onMessageFrom(message.from, connection.remote.host);
    node.step(message);
    return NO_ANSWER;
  },
};

/** Throws a `Failure` if another broker has the id. */
function requireOwnId(
  { groups, live }: ControllerParts,
  asker: Pick<Heartbeat, 'address' | 'brokerId' | 'brokerName' | 'startId'>,
): void {
  const { address, brokerId, brokerName } = asker;
  const name = `Broker id ${brokerId} of "${brokerName}"`;
  // Controllers without a history may have given it to an empty broker. They rank only the logs that
  // brokers apply with, so this one must apply again.
  const group = groups.find(brokerName);
  const replica = group && safetyOf(group).isBlank ? group.replicas.get(brokerId) : undefined;
  const isGiven = replica && replica.earlierLog === undefined && replica.address !== address;
  if (isGiven && (live.findProcess(asker)?.maxOffset ?? 0) > 0) {
    throw new Failure('BrokerNotRegistered', `${name} was given to ${replica.address}`);
  }
  const holder = live.of(brokerName).find((broker) => broker.brokerId === brokerId);
  if (holder === undefined || holder.address === address) return;
  throw new Failure('BrokerIdInvalid', `${name} is in use at ${holder.address}`);
}

function answerToElection(group: BrokerGroup, isNew = false) {
  const { brokerName, clusterName: cluster, replicas, syncStateSet } = group;
  const brokerAddrs = new Map([...replicas].map(([id, { address }]) => [id, address]));
  const brokerMemberGroup = isNew ? { brokerAddrs, brokerName, cluster } : undefined;
  const body = bodies.electMasterAnswer.encode({ brokerMemberGroup, syncStateSet });
  return { header: masterFieldsOf(group), body };
}

function isRegistered(group: BrokerGroup, brokerId: number, startId: string | undefined): boolean {
  const replica = group.replicas.get(brokerId);
  if (replica?.startId !== undefined) return replica.startId === startId;
  // Version 0.1 kept no start ids. In a group without a history, another broker has just got the id.
  return replica !== undefined && (startId === undefined || !safetyOf(group).isBlank);
}

function replicasOf(group: BrokerGroup, alive: readonly number[]) {
  const { brokerName, replicas, syncStateSet } = group;
  const shown = [...replicas].map(([brokerId, { address: brokerAddress }]) => {
    return { alive: alive.includes(brokerId), brokerAddress, brokerId, brokerName };
  });
  return {
    ...masterFieldsOf(group),
    inSyncReplicas: shown.filter(({ brokerId }) => syncStateSet.includes(brokerId)),
    notInSyncReplicas: shown.filter(({ brokerId }) => !syncStateSet.includes(brokerId)),
  };
}

function requireMaster(alive: readonly Heartbeat[], wanted: number | undefined): Heartbeat {
  const master = chooseBest(alive.filter(({ brokerId }) => (wanted ?? brokerId) === brokerId));
  if (master !== undefined) return master;
  const ids = alive.map(({ brokerId }) => brokerId).join(', ');
  const reason = ids === '' ? 'no broker of the group is alive' : `only brokers ${ids} are alive`;
  throw new Failure('ElectMasterFailed', `Cannot force an election: ${reason}`);
}

function idsOf(text: string | undefined): number[] | undefined {
  if (text === undefined || text.trim() === '') return undefined;
  const ids = text.split(';').map((id) => (/^\s*\d+\s*$/.test(id) ? Number(id) : Number.NaN));
  if (!ids.some(Number.isNaN)) return ids;
  throw new Failure(
    'InvalidBrokerCleaning',
    `Cannot clean "${text}": expected ids separated by ";", such as 1;2`,
  );
}

function read(body: Buffer): Message {
  try {
    return decodeMessage(body);
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof RangeError)) throw error;
    throw new Failure('MalformedRequest', `Cannot read a Raft message: ${error.message}`);
  }
}
