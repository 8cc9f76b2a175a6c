/**
 * Every option of a controller, with RocketMQ's names, units and defaults, so that a
 * `controller.conf` works unchanged. Where a default differs, the option's row says why.
 */
import {
  accessOptions,
  type ConfigOf,
  checkAccess,
  checkServerUser,
  checkTls,
  controllerElsewhere,
  everyRole,
  flag,
  integer,
  path,
  type Schema,
  text,
  tlsOptions,
} from '../config/mod.ts';
import type { Member } from '../raft/mod.ts';
import { type Address, parseAddress } from '../runtime/mod.ts';
import { checkJraft, defaultPeers, defaultSelfId, jraftOptions } from './jraft-options.ts';

const HOUR_MS = 3_600_000;

const group = {
  controllerDLegerGroup: text({
    fallback: 'gantry-controllers',
    pattern: /^[\w.-]{1,120}$/,
    expected: 'letters, digits, ".", "-" and "_"',
    doc: 'The name of the group of controllers.',
  }),
  controllerDLegerPeers: text({
    fallback: { says: '`n0-127.0.0.1:9878`, or what the keys `jRaft…` say', of: defaultPeers },
    pattern: /^[\w.]+-[^\s;]+:\d{1,5}(?:;[\w.]+-[^\s;]+:\d{1,5})*;?$/,
    expected: 'id-host:port of each controller, separated by ";"',
    live: true,
    doc: 'All controllers of the group, such as `n0-10.0.0.1:9878;n1-10.0.0.2:9878;n2-10.0.0.3:9878`. Changed in the leading controller, it changes the group: controllers join or leave one after another. Start new ones with the new value, one at a time if the group had only one.',
  }),
  controllerDLegerSelfId: text({
    fallback: { says: '`n0`, or what the keys `jRaft…` say', of: defaultSelfId },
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
};

const electing = {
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
};

const controllerOptions = {
  ...group,
  ...jraftOptions,
  ...electing,
  ...tlsOptions,
  ...accessOptions,
  ...everyRole,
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
  // Only checked at the start: a running controller may be removed from the peers.
  checkAtStart: (config) => {
    const { controllerDLegerSelfId } = config;
    const isKnown = peersOf(config).some(({ id }) => id === controllerDLegerSelfId);
    const wrong = `controllerDLegerSelfId is "${controllerDLegerSelfId}", which is not in controllerDLegerPeers; expected one of its ids`;
    return [...checkJraft(config), ...(isKnown ? [] : [wrong])];
  },
};

export function peersOf(config: ControllerConfig): Member[] {
  return config.controllerDLegerPeers
    .split(';')
    .filter((peer) => peer !== '')
    .map((peer) => {
      const dash = peer.indexOf('-');
      return { id: peer.slice(0, dash), address: peer.slice(dash + 1) };
    });
}

/** Where this controller listens. */
export function ownAddress(config: ControllerConfig): Address {
  const own = peersOf(config).find(({ id }) => id === config.controllerDLegerSelfId);
  return { host: config.bindAddress, port: parseAddress(own?.address ?? '')?.port ?? 0 };
}
