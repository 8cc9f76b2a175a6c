/**
 * The chaos run that was published for DLedger, with shorter faults: five brokers, and unmodified Java
 * clients. `npm run chaos -- -t DLedger` strikes with every fault, and prints the outages.
 */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { isSearch } from '../form.ts';
import { Scratch } from '../processes/scratch.ts';
import { Ledger } from './ledger.ts';
import { killAll, Member } from './member.ts';
import { loopback, Namespaces, type Network } from './network.ts';

const BROKERS = ['n0', 'n1', 'n2', 'n3', 'n4'];
const HOSTS = ['names', 'client', 'group', ...BROKERS];
const STRIKES = isSearch ? Number(process.env['GANTRY_STRIKES'] ?? 10) : 1;
const RATE = isSearch ? 2000 : 100;
/** Longer than a client waits for an answer, and than an election takes. */
const FAULT_MS = 5000;
const REST_MS = 1000;
const PATIENT = { timeout: 90_000, interval: 100 };

interface Strike {
  /** In a random order. */
  readonly brokers: readonly Member[];
  readonly master: Member;
  readonly network: Network;
}

interface Fault {
  readonly name: string;
  /** False if no majority can talk while it lasts. */
  readonly hasMajority: boolean;
  begin(strike: Strike): unknown;
}

const freeze = (members: readonly Member[]): void => {
  for (const member of members) member.freeze();
};

/** Each broker loses this share of what the others send, unless it `hears` them. */
function lose(
  { brokers, network }: Strike,
  hears: (to: number, from: number) => boolean,
  share = 1,
): Promise<void> {
  const links = brokers.flatMap(({ name: to }, one) =>
    brokers.flatMap(({ name: from }, other) =>
      one === other || hears(one, other) ? [] : { from, to },
    ),
  );
  return (network as Namespaces).lose(links, share);
}

const fixedKill: Fault = {
  name: 'kill the master',
  hasMajority: true,
  begin: (it) => it.master.kill(),
};

const faults: readonly Fault[] = [
  fixedKill,
  { name: 'kill a minority', hasMajority: true, begin: (it) => killAll(it.brokers.slice(0, 2)) },
  { name: 'kill a majority', hasMajority: false, begin: (it) => killAll(it.brokers.slice(0, 3)) },
  { name: 'suspend the master', hasMajority: true, begin: (it) => it.master.freeze() },
  { name: 'suspend a minority', hasMajority: true, begin: (it) => freeze(it.brokers.slice(0, 2)) },
  { name: 'suspend a majority', hasMajority: false, begin: (it) => freeze(it.brokers.slice(0, 3)) },
  {
    name: 'random partition',
    hasMajority: true,
    begin: (it) => {
      const size = 1 + randomInt(2);
      return lose(it, (to, from) => to < size === from < size);
    },
  },
  {
    name: 'partition of the master',
    hasMajority: true,
    begin: (it) => lose(it, (...ends) => !ends.includes(it.brokers.indexOf(it.master))),
  },
  {
    name: '80 % loss at a minority',
    hasMajority: true,
    begin: (it) => lose(it, (to) => to >= 2, 0.8),
  },
  {
    name: '80 % loss at a majority',
    hasMajority: false,
    begin: (it) => lose(it, (to) => to >= 3, 0.8),
  },
  {
    name: 'bridge',
    hasMajority: true,
    begin: (it) => lose(it, (to, from) => (to - 2) * (from - 2) >= 0),
  },
  {
    name: 'majorities ring',
    hasMajority: true,
    begin: (it) => lose(it, (to, from) => [1, 4].includes(Math.abs(to - from))),
  },
];

function membersOf(network: Network, folder: string): [names: Member, ...brokers: Member[]] {
  const address = (name: string): string => network.find(name).address;
  const member = (role: 'broker' | 'nameserver', name: string, options: object): Member =>
    new Member({
      role,
      host: network.find(name),
      folder: `${folder}/${name}`,
      options: { ...options },
    });
  // Only on one machine can an address move from broker to broker.
  const isBalanced = network instanceof Namespaces;
  if (isBalanced) network.balance('group', 10_911, BROKERS, 10_921);
  const broker = (name: string): Member =>
    member('broker', name, {
      brokerName: 'broker-a',
      brokerIP1: address(name),
      namesrvAddr: `${address('names')}:9876`,
      autoCreateTopicEnable: true,
      enableDLegerCommitLog: true,
      dLegerPeers: BROKERS.map((id) => `${id}-${address(id)}:40911`).join(';'),
      dLegerSelfId: name,
      groupAddress: `${address('group')}:10911`,
      groupListenPort: isBalanced ? 10_921 : 0,
      storePathRootDir: `${folder}/${name}/store`,
      mappedFileSizeCommitLog: 16 << 20,
    });
  const kvConfigPath = `${folder}/names/kvConfig.json`;
  return [member('nameserver', 'names', { kvConfigPath }), ...BROKERS.map(broker)];
}

/** Starts what does not run, and returns the master once all others follow it. */
async function heal(brokers: readonly Member[]): Promise<Member> {
  const roleOf = (broker: Member) =>
    broker.logNow().findLast(({ msg }) => msg.startsWith('This broker is'));
  const findMaster = (): Member | undefined => {
    const roles = brokers.map(roleOf);
    const isAgreed = roles.every(
      (role) => role !== undefined && role['term'] === roles[0]?.['term'],
    );
    return isAgreed
      ? brokers[roles.findIndex((role) => role?.msg === 'This broker is the master')]
      : undefined;
  };
  for (const broker of brokers) broker.start();
  let master: Member | undefined;
  await expect.poll(() => (master = findMaster()), PATIENT).toBeDefined();
  return master as Member;
}

const mean = (values: readonly number[]): number =>
  Math.round(values.reduce((sum, value) => sum + value, 0) / values.length);

test(
  'a DLedger group of five loses nothing that it has acknowledged',
  async () => {
    using scratch = new Scratch();
    using network = isSearch ? new Namespaces(HOSTS) : loopback(HOSTS, '127.77.12');
    await using stack = new AsyncDisposableStack();
    const [names, ...brokers] = membersOf(network, scratch.path);
    for (const member of [names, ...brokers]) stack.use(member).start();
    await heal(brokers);
    const nameServer = `${names.host.address}:9876`;
    const ledger = stack.use(new Ledger({ network, nameServer }, scratch.path, RATE));
    await ledger.resumed();
    const outages = new Map(
      (isSearch ? faults : [fixedKill]).map((fault) => [fault, [] as number[]]),
    );
    for (let round = 0; round < STRIKES; round++) {
      for (const [fault, ofFault] of outages) {
        const master = await heal(brokers);
        await sleep(REST_MS);
        const left = [...brokers];
        const shuffled = brokers.flatMap(() => left.splice(randomInt(left.length), 1));
        const fromMs = Date.now();
        await fault.begin({ brokers: shuffled, master, network });
        await sleep(FAULT_MS);
        if (fault.hasMajority) await ledger.resumed();
        const untilMs = Date.now();
        if (network instanceof Namespaces) await network.mend();
        for (const broker of brokers) broker.thaw();
        await heal(brokers);
        await ledger.resumed();
        ofFault.push(ledger.longestPauseMs('default', fromMs, untilMs));
      }
    }
    const balance = await ledger.close();
    const served = [...outages].flatMap(([{ hasMajority }, all]) => (hasMajority ? all : []));
    const rows = [...outages].map(([{ name }, all]) => `${name}: ${all.join(', ')} ms`);
    console.log(
      [...rows, `mean with a majority: ${mean(served)} ms`, JSON.stringify(balance)].join('\n'),
    );
    expect(balance).toMatchObject({ lost: 0, disordered: 0 });
    expect(balance.acknowledged).toBeGreaterThan(100);
  },
  STRIKES * faults.length * 60_000 + 300_000,
);
