/** The requests that a controller serves. Only the leader answers requests about broker groups. */
import { isChangeOfServer } from '../network/access/mod.ts';
import { type Handlers, NO_ANSWER, type Request } from '../network/remoting/mod.ts';
import * as bodies from '../protocol/bodies/mod.ts';
import { type controllerRequests, Failure, isOneway, responseCodes } from '../protocol/mod.ts';
import { decodeMessage, RaftRefusal, requireMessage } from '../raft/mod.ts';
import { changeSettings, formatAnswer, printConfig } from '../runtime/config/mod.ts';
import { NO_GROUP, UNKNOWN_GROUP } from './broker-groups.ts';
import type { BrokerGroup, Command } from './commands.ts';
import { controllerSchema } from './config.ts';
import { chooseBest, countBrokers, endsTerm } from './election-rules.ts';
import type { Elections } from './elections.ts';
import { isKnownBehind, needsNotice } from './fencing.ts';
import { type Heartbeat, hasMaster, heartbeatOf } from './live-brokers.ts';
import type { MasterElection } from './master-election.ts';
import type { ControllerParts } from './parts.ts';
import { completeReplicas, masterFieldsOf, safetyOf } from './safety.ts';
import { requireShortNames, requireShortSet, WholeStateReads } from './table-limits.ts';

type Table = typeof controllerRequests;
type Name = keyof Table;
type Served = { [N in Name]: (request: Request<Table, N>, parts: Parts) => Answer<N> };
type Answer<N extends Name> = ReturnType<Handlers<Table>[N]>;

export type Parts = ControllerParts & {
  elections: Elections;
  configFile: string | undefined;
  readonly overridden?: ReadonlySet<string> | undefined;
};

/** Requests can never change these options, whatever `configBlackList` says. */
const PROTECTED = ['configBlackList', 'configStorePath', 'rocketmqHome'];

export function controllerHandlers(parts: Parts): Handlers<Table> {
  const all: Served = { ...ofBrokers, ...ofOthers };
  const wholeReads = new WholeStateReads();
  const serve = <N extends Name>(request: Request<Table, N>) => {
    const { command, name } = request;
    requireShortNames(request.header);
    const isPassed = parts.relay.isAsked(command) && name in ofBrokers && !isOneway(command);
    if (isPassed) return parts.relay.ask(request, () => parts.elections.hasJustWoken);
    const ask = (): unknown => all[name](request, parts);
    const answer = name === 'CONTROLLER_GET_ELECTION_HISTORY' ? wholeReads.run(ask) : ask();
    return answer instanceof Promise ? answer.catch(throwNotLeader) : answer;
  };
  return Object.fromEntries(Object.keys(all).map((name) => [name, serve])) as never;
}

function throwNotLeader(cause: unknown): never {
  if (!(cause instanceof RaftRefusal)) throw cause;
  throw new Failure('NotControllerLeader', 'The controller is not in leader state', { cause });
}

/** The requests that brokers send. Only these are relayed to the leader. */
const ofBrokers = {
  BROKER_HEARTBEAT({ command, connection, header }, { client, elections, relay }) {
    const broker = heartbeatOf(header);
    const election = elections.of(broker.brokerName);
    requireSameSite(election, broker);
    // Drop the connection to an earlier process. After a power cut, notices sent on it would be lost.
    if (election.live.find(broker) === undefined) client.disconnect(broker.address);
    elections.onHeartbeat(broker, connection);
    if (relay.isAsked(command) && !elections.hasJustWoken) {
      relay.passHeartbeat(command, connection);
      // Send the group's state from this controller, because the leader cannot reach the broker.
      const { group } = election;
      const isKnown = group?.replicas.get(broker.brokerId)?.address === broker.address;
      const isBehind =
        isKnown && (group.masterEpoch > broker.masterEpoch || needsNotice(group, broker));
      if (isBehind) election.notify(group, broker);
    }
    return { remark: 'Heart beat success' };
  },

  async CONTROLLER_GET_NEXT_BROKER_ID({ header }, { groups, node }) {
    const { clusterName, brokerName = '' } = header;
    await node.readBarrier();
    const { nextBrokerId } = groups.find(brokerName) ?? NO_GROUP;
    return { header: { clusterName, brokerName, nextBrokerId } };
  },

  async CONTROLLER_APPLY_BROKER_ID({ header }, { elections }) {
    const { clusterName = '', brokerName = '', registerCheckCode: checkCode = '' } = header;
    const { appliedBrokerId: brokerId = 0, logEpoch: epoch = -1, logEnd = 0, groupSize } = header;
    const earlierLog = logEnd > 0 ? { epoch, maxOffset: logEnd, groupSize } : undefined;
    const applied = { clusterName, brokerName, brokerId, checkCode, earlierLog };
    requireSameSite(elections.of(brokerName), { siteName: header.siteName });
    await elections.of(brokerName).propose({ kind: 'apply-broker-id', ...applied });
    return { header: { clusterName, brokerName } };
  },

  async CONTROLLER_REGISTER_BROKER({ header }, { elections }) {
    const { brokerName = '', brokerId = 0, brokerAddress: address = '', startId } = header;
    const asker = { kind: 'register-broker', brokerName, brokerId, address, startId } as const;
    const election = elections.of(brokerName);
    if (startId !== undefined) requireOwnId(election, asker);
    const before = await election.propose(asker);
    const why = before.masterId === brokerId ? 'restarted' : 'betterLog';
    if (endsTerm(before, brokerId)) await election.hold({ why, brokerId });
    const { group, live } = election;
    if (group === undefined) throw new Failure('BrokerNotRegistered', UNKNOWN_GROUP);
    const master =
      (group.masterId === brokerId || hasMaster(group, live.alive)) && masterFieldsOf(group);
    const body = bodies.syncStateSet.encode(group);
    return { header: { clusterName: group.clusterName, brokerName, ...master }, body };
  },

  async CONTROLLER_ALTER_SYNC_STATE_SET({ header, body }, { elections }) {
    const { brokerName = '', masterBrokerId = 0, masterEpoch = 0, requiredCopies } = header;
    const asked = { ...bodies.syncStateSet.decode(body), laggingMax: header.laggingMax };
    requireShortSet(asked.syncStateSet);
    const change = { brokerName, masterId: masterBrokerId, masterEpoch, ...asked, requiredCopies };
    const group = await elections.of(brokerName).alterSet(change, header.declaredSize);
    const fields = { ...masterFieldsOf(group), newSyncStateSetEpoch: group.syncStateSetEpoch };
    return { header: fields, body: bodies.syncStateSet.encode(group) };
  },

  async CONTROLLER_ELECT_MASTER({ header }, parts) {
    const { brokerName, designateElect } = header;
    const { elections, groups } = parts;
    // RocketMQ sends -1 if the request names no broker.
    const brokerId = header.brokerId === -1 ? undefined : header.brokerId;
    const why = designateElect === true ? 'requested' : 'notAlive';
    const election = elections.of(brokerName);
    const isByPerson = why === 'requested' && header.startId === undefined;
    const handedOver = isByPerson ? await election.askForHandOver(brokerId) : undefined;
    const outcome = handedOver ?? (await election.hold({ why, brokerId, asker: header }));
    if (!(outcome instanceof Failure)) return answerToElection(outcome, true);
    const group = groups.find(brokerName);
    const { name, message: remark } = outcome;
    const code = responseCodes.CONTROLLER_MASTER_STILL_EXIST;
    if (group && name === 'MasterStillExists') return { code, remark, ...answerToElection(group) };
    const hasLost = name === 'MasterNotAvailable' && brokerId !== undefined;
    throw hasLost ? new Failure('ElectMasterFailed', remark) : outcome;
  },

  async CONTROLLER_GET_REPLICA_INFO({ header: asked }, parts) {
    const { brokerName = '', brokerId, startId, withGeneration } = asked;
    await parts.node.readBarrier();
    const group = parts.groups.find(brokerName);
    if (group === undefined) throw new Failure('BrokerMetadataNotFound', UNKNOWN_GROUP);
    if (brokerId !== undefined && !isRegistered(group, brokerId, startId)) {
      throw new Failure('BrokerNotRegistered', `Broker ${brokerId} must register again`);
    }
    const successorId = parts.elections.of(brokerName).findSuccessor();
    const header = { ...masterFieldsOf(group), successorId, replicaCount: countBrokers(group) };
    const generation = withGeneration ? generationBeside(group, parts.groups.all) : undefined;
    return { header: { ...header, generation }, body: bodies.syncStateSet.encode(group) };
  },

  async CONTROLLER_GET_SYNC_STATE_DATA({ body }, { elections, groups, node }) {
    const names = body.length === 0 ? [] : bodies.brokerNames.decode(body);
    if (names.length === 0) throw new Failure('InternalError', 'not set any response code');
    await node.readBarrier();
    const entries = names
      .flatMap((name) => groups.find(name) ?? [])
      .map((group) => [group.brokerName, replicasOf(group, elections)] as const);
    return { body: bodies.brokerReplicas.encode({ replicasInfoTable: new Map(entries) }) };
  },
} satisfies Partial<Served>;

const ofOthers: Omit<Served, keyof typeof ofBrokers> = {
  /** The first request is a preview. The second request names the epoch that the preview showed. */
  async CONTROLLER_FORCE_ELECTION({ header }, { elections, node }) {
    const { brokerName, masterEpoch } = header;
    await node.readBarrier();
    const election = elections.of(brokerName);
    const { group, live } = election;
    if (group === undefined) {
      throw new Failure('BrokerMetadataNotFound', `There is no broker group "${brokerName}"`);
    }
    const now = election.situationOf(group);
    const { alive } = now;
    const wanted = alive.filter((it) => (header.brokerId ?? it.brokerId) === it.brokerId);
    const brokerId = chooseBest(wanted)?.brokerId;
    if (brokerId === undefined) {
      const ids = alive.map((it) => it.brokerId).join(', ');
      const reason = ids ? `only brokers ${ids} are alive` : 'no broker of the group is alive';
      throw new Failure('ElectMasterFailed', `Cannot force an election: ${reason}`);
    }
    const replicas = Array.from(group.replicas, ([id, { address }]) => {
      const { confirmOffset, epoch, maxOffset } =
        live.registered.findLast((it) => it.brokerId === id) ?? {};
      const isAlive = live.ids.includes(id);
      const isBehind = alive.some((it) => it.brokerId === id && isKnownBehind(now, it));
      const wasComplete = completeReplicas(group).includes(id) && !isBehind;
      return { address, brokerId: id, confirmOffset, epoch, isAlive, maxOffset, wasComplete };
    });
    if (masterEpoch !== undefined) {
      const outcome = await election.hold({ why: 'forced', brokerId, seen: { masterEpoch } });
      if (outcome instanceof Failure) throw outcome;
    }
    return { body: bodies.forcedElection.encode({ ...group, brokerId, replicas }) };
  },

  async CONTROLLER_GET_ELECTION_HISTORY(_, { groups, node }) {
    await node.readBarrier();
    const entries = groups.all.map(({ brokerName, clusterName, history = [] }) => {
      return [brokerName, { cluster: clusterName, events: history }] as const;
    });
    return { body: bodies.electionHistory.encode({ groups: new Map(entries) }) };
  },

  async CLEAN_BROKER_DATA({ header }, { elections }) {
    const { brokerName, isCleanLivingBroker: mayBeAlive = false } = header;
    const ids = header.brokerControllerIdsToClean?.trim() ?? '';
    if (ids !== '' && !ids.split(';').every((id) => /^\d+$/.test(id.trim()))) {
      const expected = 'expected ids separated by ";", such as 1;2';
      throw new Failure('InvalidBrokerCleaning', `Cannot clean "${ids}": ${expected}`);
    }
    const brokerIds = ids.match(/\d+/g)?.map(Number);
    const election = elections.of(brokerName);
    const alive = election.live.ids;
    await election.propose({ kind: 'clean-brokers', brokerName, brokerIds, alive, mayBeAlive });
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
      canFence: true,
    },
  }),

  UPDATE_CONTROLLER_CONFIG({ body, command }, { config, configFile: file, disk, log, overridden }) {
    const blackList = [...PROTECTED, ...config.configBlackList.split(';')];
    const place = {
      disk,
      log,
      file,
      overridden,
      blackList,
      isFromServer: isChangeOfServer(command),
    };
    const outcome = changeSettings(controllerSchema, config, body.toString(), place);
    if ('refused' in outcome) throw new Failure(outcome.refused, outcome.message);
    return {};
  },

  GET_CONTROLLER_CONFIG: (_, { config }) => ({
    body: Buffer.from(formatAnswer(printConfig(controllerSchema, config))),
  }),

  CONTROLLER_RAFT_MESSAGE({ connection, header, body }, { config, node, sender }) {
    const { controllerDLegerGroup: group, controllerDLegerSelfId: self } = config;
    const message = requireMessage(decodeMessage, body);
    if (header.group !== group || message.to !== self) {
      const expected = `this is "${self}" of "${group}"; check controllerDLegerPeers`;
      const found = `"${message.to}" of "${header.group}"`;
      // An old DNS record may have led here. Disconnect, so that the sender resolves the name again.
      connection.destroy();
      throw new Failure('InvalidParameter', `Cannot take a message for ${found}: ${expected}`);
    }
    sender.onMessageFrom(message.from, connection.remote.host);
    node.step(message);
    return NO_ANSWER;
  },
};

/** Refuses a broker of another site, whose epochs would bring that site's generation into the state. */
function requireSameSite({ group, live }: MasterElection, asker: Partial<Heartbeat>): void {
  const { siteName } = asker;
  const isMember = ({ brokerId = 0, startId }: Partial<Heartbeat>): boolean =>
    startId !== undefined && group?.replicas.get(brokerId)?.startId === startId;
  if (siteName === undefined || isMember(asker)) return;
  const other = live.alive.find((it) => (it.siteName ?? siteName) !== siteName && isMember(it));
  if (other === undefined) return;
  const reason = `these controllers serve the site ${other.siteName}; check controllerAddr and siteName`;
  throw new Failure('InvalidControllerRequest', `Cannot take a broker of ${siteName}: ${reason}`);
}

function requireOwnId({ group, live }: MasterElection, asker: Command<'register-broker'>): void {
  const { address, brokerId, brokerName } = asker;
  const name = `Broker id ${brokerId} of "${brokerName}"`;
  // Controllers that lost their state may have given this id to an empty broker. The asking broker must
  // then apply for a new id. An election compares only the logs that brokers reported when they
  // applied.
  const replica = group && safetyOf(group).isBlank ? group.replicas.get(brokerId) : undefined;
  const isGiven = replica && replica.earlierLog === undefined && replica.address !== address;
  if (isGiven && (live.find(asker)?.maxOffset ?? 0) > 0) {
    throw new Failure('BrokerNotRegistered', `${name} was given to ${replica.address}`);
  }
  const holder = live.alive.find((broker) => broker.brokerId === brokerId);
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
  // Accept a replica without a start id, because version 0.1 stored none. In a blank group, however, a
  // missing start id means that the id has just been given to another broker.
  return replica !== undefined && (startId === undefined || !safetyOf(group).isBlank);
}

function replicasOf(group: BrokerGroup, elections: Elections) {
  const { brokerName, replicas, syncStateSet } = group;
  const { ids } = elections.of(brokerName).live;
  const shown = Array.from(replicas, ([brokerId, { address: brokerAddress }]) => {
    return { alive: ids.includes(brokerId), brokerAddress, brokerId, brokerName };
  });
  const inSyncReplicas = shown.filter(({ brokerId }) => syncStateSet.includes(brokerId));
  const notInSyncReplicas = shown.filter((replica) => !inSyncReplicas.includes(replica));
  return { ...masterFieldsOf(group), inSyncReplicas, notInSyncReplicas };
}

function generationBeside(group: BrokerGroup, all: readonly BrokerGroup[]): number {
  return all
    .filter((other) => other !== group && other.clusterName === group.clusterName)
    .reduce((highest, other) => Math.max(highest, bodies.generationOf(other.masterEpoch)), 0);
}
