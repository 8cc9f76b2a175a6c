/**
 * Every option of a controller, with RocketMQ's names, units and defaults, so that a `controller.conf`
 * works unchanged. Where a default differs, the option's `doc` says why.
 */

import type { Member } from '../raft/mod.ts';
import {
  accessOptions,
  type ConfigOf,
  checkAccess,
  checkServerUser,
  checkTls,
  controllerElsewhere,
  type DefaultInputs,
  everyRole,
  flag,
  integer,
  metricExportOptions,
  oneOf,
  path,
  type Schema,
  text,
  tlsOptions,
} from '../runtime/config/mod.ts';
import { type Disk, parseAddress } from '../runtime/mod.ts';

export const STATE_FILE = 'controller.state';
const HOUR_MS = 3_600_000;

/** RocketMQ's two controller types have different keys. Gantry reads both, but runs its own Raft. */
const type = oneOf(['DLedger', 'jRaft'], {
  fallback: 'DLedger',
  doc: 'Which keys name the group: `controllerDLeger…` or `jRaft…`.',
});

const controllerOptions = {
  controllerDLegerGroup: text({
    fallback: 'gantry-controllers',
    pattern: /^[\w.-]{1,120}$/,
    expected: 'letters, digits, ".", "-" and "_"',
    doc: 'The name of the group of controllers.',
  }),
  controllerDLegerPeers: text({
    fallback: orJraft('n0-127.0.0.1:9878', 'peers'),
    pattern: /^[\w.]+-[^\s;]+:\d{1,5}(?:;[\w.]+-[^\s;]+:\d{1,5})*;?$/,
    expected: 'id-host:port of each controller, separated by ";"',
    live: true,
    doc: 'All controllers of the group, such as `n0-10.0.0.1:9878;n1-10.0.0.2:9878;n2-10.0.0.3:9878`. Changed in the leading controller, it changes the group: controllers join or leave one after another. Start new ones with the new value, one at a time if the group had only one.',
  }),
  controllerDLegerSelfId: text({
    fallback: orJraft('n0', 'selfId'),
    pattern: /^[\w.]+$/,
    expected: 'the id of one of `controllerDLegerPeers`',
    doc: 'The id of this controller. It listens on the port that the peers have for it.',
  }),
  controllerStorePath: path({
    fallback: {
      says: '`~/DLedgerController`, or a folder in it if several peers have the same host',
      of: ({ host }) => `${host.homeFolder}/DLedgerController`,
    },
    doc: 'The folder of the state that the controllers share. It must survive a restart.',
  }),
  serverChannelMaxIdleTimeSeconds: integer({
    fallback: 120,
    min: 0,
    max: 86_400,
    doc: 'Seconds without input and output after which a connection is closed; 0: never.',
  }),
  controllerType: {
    ...type,
    read: (raw: string) => type.read(raw.replace(/^dledger$/i, 'DLedger')),
  },
  jRaftControllerRPCAddr: text({
    fallback: '',
    doc: 'With `jRaft`: host:port of each controller, with commas. All controllers need the same order.',
  }),
  jRaftInitConf: text({
    fallback: '',
    doc: 'With `jRaft`: the `jRaftServerId` of each controller, in that order. Their ports stay unused.',
  }),
  jRaftServerId: text({ fallback: '', doc: 'With `jRaft`: which of them this controller is.' }),
  heartbeatMs: integer({
    fallback: 50,
    min: 10,
    max: 10_000,
    doc: 'Milliseconds between two heartbeats of the leading controller. An option of Gantry.',
  }),
  electionMs: integer({
    fallback: 500,
    min: 50,
    max: 60_000,
    doc: 'Milliseconds without the leading controller before another one takes over. The actual wait is up to twice as long. An option of Gantry.',
  }),
  /** RocketMQ scans every 5 seconds, which accounts for most of its failover time. */
  scanNotActiveBrokerInterval: integer({
    java: 'long',
    fallback: 100,
    min: 10,
    max: HOUR_MS,
    doc: 'Milliseconds between two checks for silent brokers and for groups without a master.',
  }),
  enableElectUncleanMaster: flag({
    fallback: false,
    live: true,
    doc: 'Elect a broker that may lack acknowledged messages if no other one is alive.',
  }),
  notifyBrokerRoleChanged: flag({
    fallback: true,
    live: true,
    doc: 'Tell the brokers of a group at once who was elected.',
  }),
  configBlackList: text({
    fallback: 'configBlackList;configStorePath',
    doc: 'Options that UPDATE_CONTROLLER_CONFIG may not change, separated by ";".',
  }),
  ...tlsOptions,
  ...accessOptions,
  ...everyRole,
  ...metricExportOptions,
} as const;

export type ControllerConfig = ConfigOf<typeof controllerOptions>;

export const controllerSchema: Schema<typeof controllerOptions> = {
  role: 'controller',
  isRoleOfRocketmq: true,
  options: controllerOptions,
  elsewhere: controllerElsewhere,
  check: (config) => [
    ...checkTls(config),
    ...checkAccess(config),
    ...checkServerUser(config, 'no broker could register'),
  ],
  // Checked only at startup, because a running controller may be removed from the peers.
  checkAtStart: (config) => {
    const wrong = `controllerDLegerSelfId is "${config.controllerDLegerSelfId}", which is not in controllerDLegerPeers; expected one of its ids`;
    return [findJraftMistake(config) ?? [], findOwnPeer(config) ? [] : wrong].flat();
  },
};

/** Caches the parsed peers, because each Raft message needs them and they seldom change. */
const parsedPeers = new WeakMap<ControllerConfig, { text: string; peers: readonly Member[] }>();

export function peersOf(config: ControllerConfig): readonly Member[] {
  const text = config.controllerDLegerPeers;
  const parsed = parsedPeers.get(config);
  if (parsed?.text === text) return parsed.peers;
  const matches = text.matchAll(/([^;-]+)-([^;]*)/g);
  const peers = Array.from(matches, ([, id = '', address = '']) => ({ id, address }));
  parsedPeers.set(config, { text, peers });
  return peers;
}

export function findOwnPeer(config: ControllerConfig): Member | undefined {
  return peersOf(config).find(({ id }) => id === config.controllerDLegerSelfId);
}

/**
 * The default folder for a controller's state. RocketMQ's sample files put several controllers on one
 * machine without naming folders; then each controller gets a subfolder with its id. Existing state is
 * not moved.
 */
export function defaultStateFolder(disk: Pick<Disk, 'exists'>, config: ControllerConfig): string {
  const { controllerStorePath: folder, controllerDLegerSelfId: ownId } = config;
  const subfolder = `${folder}/controller-${ownId}`;
  if (disk.exists(subfolder)) return subfolder;
  if (disk.exists(`${folder}/${STATE_FILE}`)) return folder;
  const hosts = new Map(peersOf(config).map((peer) => [peer.id, parseAddress(peer.address)?.host]));
  const isAlone = [...hosts].every(([id, host]) => id === ownId || host !== hosts.get(ownId));
  return isAlone ? folder : subfolder;
}

function jraftGroup(textOf: (key: JraftKey) => string) {
  const listOf = (key: JraftKey) => textOf(key).split(',');
  const ids = listOf('jRaftInitConf').map((id) => id.trim());
  const addresses = listOf('jRaftControllerRPCAddr').map((address) => address.trim());
  const index = ids.indexOf(textOf('jRaftServerId'));
  return {
    peers: addresses.map((address, at) => `n${at}-${address}`).join(';'),
    selfId: `n${Math.max(0, index)}`,
    isWhole: index >= 0 && ids.length === addresses.length && addresses.every(parseAddress),
  };
}

type JraftKey = 'jRaftControllerRPCAddr' | 'jRaftInitConf' | 'jRaftServerId';

function orJraft(plain: string, part: 'peers' | 'selfId') {
  const of = (known: DefaultInputs): string =>
    known.text('controllerType') === 'jRaft' ? jraftGroup((key) => known.text(key))[part] : plain;
  return { says: `\`${plain}\`, or what the keys \`jRaft…\` say`, of };
}

/** Checks the jRaft keys: controllers that disagree about their group could each elect a master. */
function findJraftMistake(config: ControllerConfig): string | undefined {
  if (config.controllerType !== 'jRaft') return undefined;
  const { isWhole, peers, selfId } = jraftGroup((key) => config[key]);
  if (!isWhole) {
    return 'controllerType is "jRaft": expected jRaftServerId in jRaftInitConf, and a host:port in jRaftControllerRPCAddr for each entry there';
  }
  return peers === config.controllerDLegerPeers && selfId === config.controllerDLegerSelfId
    ? undefined
    : 'the keys jRaft… and controllerDLeger… name different groups: remove controllerDLegerPeers and controllerDLegerSelfId, or set both and remove controllerType';
}
