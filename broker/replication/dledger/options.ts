/** Options of DLedger groups, whose brokers elect their master among themselves. */
import { type ConfigOf, flag, integer, paths, text } from '../../../runtime/config/mod.ts';
import { type Address, formatAddress, parseAddress } from '../../../runtime/mod.ts';

const PEER = /^[A-Za-z]\d{1,6}-\S+:\d{1,5}$/;

export const dledgerOptions = {
  enableDLegerCommitLog: flag({
    fallback: false,
    doc: 'Whether the brokers of the group elect their master by Raft, without controllers. A send is answered when a majority has the message. Elections then set `brokerRole` and `brokerId`.',
  }),
  dLegerGroup: text({
    fallback: { says: '`brokerName`', of: (known) => known.text('brokerName') },
    doc: 'The name of the DLedger group; the same on all its brokers.',
  }),
  dLegerPeers: text({
    fallback: '',
    doc: 'All brokers of the DLedger group, such as `n0-10.0.0.1:40911;n1-10.0.0.2:40911;n2-10.0.0.3:40911`. They elect through these ports, and also use `listenPort` and `haListenPort` of the same hosts.',
  }),
  dLegerSelfId: text({
    fallback: '',
    doc: 'The id of this broker in `dLegerPeers`. As a slave, n0 has the `brokerId` 1, n1 has 2, and so on.',
  }),
  preferredLeaderId: text({
    fallback: '',
    doc: 'The ids of the brokers that should be the master, separated by `;`. Another master hands over when one of them is in sync.',
  }),
  storePathDLedgerCommitLog: paths({
    fallback: '',
    doc: 'The folder of the DLedger log, if it is not `dledger-<id>/data` in the store’s folder.',
  }),
  dLegerElectionTimeoutMillis: integer({
    fallback: 1000,
    min: 100,
    max: 60_000,
    doc: 'A broker that has not heard its master for once to twice this time starts an election. A closed connection starts one at once. RocketMQ waits 6,000. An option of Gantry.',
  }),
};

type DledgerConfig = ConfigOf<typeof dledgerOptions>;

export interface Peer {
  readonly id: string;
  /** The broker id that the peer has while it is a slave. */
  readonly brokerId: number;
  readonly address: string;
  readonly place: Address;
}

export function peersOf({ dLegerPeers }: Pick<DledgerConfig, 'dLegerPeers'>): Peer[] {
  return listOf(dLegerPeers).flatMap((peer) => {
    const id = peer.slice(0, peer.indexOf('-'));
    const place = parseAddress(peer.slice(id.length + 1));
    const brokerId = Number(id.slice(1)) + 1;
    return place === undefined ? [] : [{ id, brokerId, address: formatAddress(place), place }];
  });
}

export function listOf(value: string): string[] {
  return value.split(';').filter((item) => item !== '');
}

export function checkDledger(
  config: DledgerConfig & {
    readonly enableControllerMode: boolean;
    readonly haListenPort: number;
  },
): string[] {
  if (!config.enableDLegerCommitLog) return [];
  const { dLegerPeers, dLegerSelfId, enableControllerMode, preferredLeaderId } = config;
  if (!listOf(dLegerPeers).every((peer) => PEER.test(peer))) {
    const expected = 'id-host:port of each broker, separated by ";", with ids such as n0';
    return [`dLegerPeers is "${dLegerPeers}"; expected ${expected}`];
  }
  const peers = peersOf(config);
  const isUnknown = (wanted: string): boolean => !peers.some(({ id }) => id === wanted);
  const areDistinct = (['brokerId', 'address'] as const).every(
    (key) => new Set(peers.map((peer) => peer[key])).size === listOf(dLegerPeers).length,
  );
  return [
    enableControllerMode &&
      'enableDLegerCommitLog and enableControllerMode are both true; expected one of them',
    !areDistinct &&
      `dLegerPeers is "${dLegerPeers}"; expected another number and another valid address for each broker`,
    config.storePathDLedgerCommitLog.includes(',') &&
      'storePathDLedgerCommitLog has several folders; expected one, with the files of all',
    isUnknown(dLegerSelfId) &&
      `dLegerSelfId is "${dLegerSelfId}", which is not in dLegerPeers; expected one of its ids`,
    // RocketMQ ignores `haListenPort` in this mode, so its configs may reuse that port in
    // `dLegerPeers`.
    peers.some(({ id, place }) => id === dLegerSelfId && place.port === config.haListenPort) &&
      `haListenPort is ${config.haListenPort}, as the port of ${dLegerSelfId} in dLegerPeers; expected a free port for copying the log`,
    listOf(preferredLeaderId).some(isUnknown) &&
      `preferredLeaderId is "${preferredLeaderId}"; expected ids of dLegerPeers`,
  ].filter((problem) => problem !== false);
}
