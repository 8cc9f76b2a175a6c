/** Two containers with crossed masters and slaves, Java clients, and one container killed. */
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { byForm } from '../form.ts';
import { gantry, optionFile, startNameServer } from '../processes/gantry.ts';
import { peer } from '../processes/java.ts';
import type { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';

const NET = '127.0.231';
const NAME_SERVER = `${NET}.9:9876`;
const TOPIC = 'Waiting';
const [UPDATE_AND_CREATE_TOPIC, GET_BROKER_HA_STATUS] = [17, 907];
const PATIENT = { timeout: 120_000, interval: 200 };
const DELAY_MS = 5000;
/** Only the long form has the machine to itself. */
const SLOWEST_MS = byForm({ quick: Infinity, gate: Infinity, long: 3000 });

/** The keys of RocketMQ's files for this layout, and earlier checks of transactions. */
const SETTINGS = {
  totalReplicas: 2,
  inSyncReplicas: 2,
  minInSyncReplicas: 1,
  enableAutoInSyncReplicas: true,
  slaveReadEnable: true,
  brokerHeartbeatInterval: 1000,
  brokerNotActiveTimeoutMillis: 5000,
  sendHeartbeatTimeoutMillis: 1000,
  enableSlaveActingMaster: true,
  transactionTimeOut: 3000,
  transactionCheckInterval: 2000,
  transactionCheckMax: 100,
};

const nameServers = {
  gantry: (folder: string) => startNameServer(NAME_SERVER, folder, { supportActingMaster: 'true' }),
  java: async (folder: string) => {
    const command = ['namesrv', '--listen', NAME_SERVER, 'supportActingMaster=true'];
    const server = peer(command, { folder, env: { PEER_HEAP: '-Xmx128m' } });
    await server.seen(/boot success/, 240_000);
    return server;
  },
};
const kinds = byForm<(keyof typeof nameServers)[]>({
  quick: ['java'],
  gate: ['java'],
  long: ['java', 'gantry'],
});

test.each(kinds)(
  'with a %s name server, nothing waits for a killed container, and nothing is lost',
  async (kind) => {
    using scratch = new Scratch();
    const { path: folder } = scratch;
    await using _names = await nameServers[kind](`${folder}/names`);
    await using first = await startContainer(folder, 1, 'broker-a', 'broker-b');
    await using _second = await startContainer(folder, 2, 'broker-b', 'broker-a');
    for (const number of [1, 2]) await createTopic(`${NET}.${number}:10911`);
    const command = ['client', 'WaitingLedger', NAME_SERVER, TOPIC, `${folder}/stop`];
    await using client = peer(command, { folder: `${folder}/client` });
    const isTrue = (check: (ledger: Ledger) => boolean) =>
      expect.poll(() => check(new Ledger(client.output)), PATIENT).toBe(true);
    await isTrue(({ got }) => got.some(({ name }) => name.startsWith('delayed')));

    await first.stop('SIGKILL');
    const killedMs = Date.now();
    const isWaiting = ({ broker, name, ms }: Event): boolean =>
      broker === 'broker-a' && /^(?:delayed|timed)/.test(name) && ms + DELAY_MS > killedMs;
    // The slave serves what the master had stored, and passes on the rest.
    await isTrue((ledger) =>
      ledger.sent.every((one) => one.broker !== 'broker-a' || ledger.has(one)),
    );
    const backMs = Date.now();
    await using _again = await startContainer(folder, 1, 'broker-a', 'broker-b');
    await isTrue(
      ({ sent }) => sent.filter((one) => one.broker === 'broker-a' && one.ms > backMs).length > 50,
    );
    writeFileSync(`${folder}/stop`, '');
    expect((await client.seen(/missing (\d+)/, 180_000))[1]).toBe('0');

    const ledger = new Ledger(client.output);
    const { got, sent } = ledger;
    const pauses = sent
      .slice(1)
      .flatMap(({ ms }, at) => (ms > killedMs ? ms - (sent[at]?.ms ?? 0) : []));
    const lates = sent.filter(isWaiting).map((one) => ledger.firstMsOf(one) - one.ms - DELAY_MS);
    const figures = {
      acknowledged: sent.length,
      failed: client.output.match(/^failed/gm)?.length ?? 0,
      repeated: got.length - new Set(got.map(({ name }) => name)).size,
      longestPauseMs: Math.max(...pauses),
      waitingAtTheKill: lates.length,
      medianLateMs: lates.toSorted((a, b) => a - b)[lates.length >> 1],
      latestMs: Math.max(...lates),
    };
    console.log(kind, figures);
    expect(figures.waitingAtTheKill).toBeGreaterThan(0);
    expect(Math.max(figures.longestPauseMs, figures.latestMs)).toBeLessThan(SLOWEST_MS);
  },
  600_000,
);

interface Event {
  readonly name: string;
  readonly ms: number;
  readonly broker: string;
}

/** What the client has printed. */
class Ledger {
  readonly sent: Event[] = [];
  readonly got: Event[] = [];
  readonly #firstMs = new Map<string, number>();

  constructor(output: string) {
    for (const [, what, name = '', ms, broker = ''] of output.matchAll(
      /^(sent|got) (\S+) (\d+) (\S+)\n/gm,
    )) {
      (what === 'sent' ? this.sent : this.got).push({ name, ms: Number(ms), broker });
      if (what === 'got' && !this.#firstMs.has(name)) this.#firstMs.set(name, Number(ms));
    }
  }

  has({ name }: Event): boolean {
    return this.#firstMs.has(name);
  }

  firstMsOf({ name }: Event): number {
    return this.#firstMs.get(name) ?? Number.NaN;
  }
}

async function startContainer(
  folder: string,
  number: number,
  master: string,
  slave: string,
): Promise<Running> {
  const host = `${NET}.${number}`;
  const fileOf = (brokerName: string, own: Readonly<Record<string, string | number>>): string => {
    const place = `${folder}/${number}-${brokerName}`;
    const names = { brokerName, brokerIP1: host, storePathRootDir: `${place}/store` };
    return optionFile(`${place}.conf`, { ...SETTINGS, ...names, ...own });
  };
  const files = [
    fileOf(master, { brokerId: 0, brokerRole: 'SYNC_MASTER', listenPort: 10_911 }),
    fileOf(slave, { brokerId: 1, brokerRole: 'SLAVE', listenPort: 20_911 }),
  ];
  const file = optionFile(`${folder}/${number}.conf`, {
    bindAddress: host,
    managementPort: 0,
    namesrvAddr: NAME_SERVER,
    brokerConfigPaths: files.join(':'),
  });
  const container = gantry(['container', '-c', file]);
  await container.seen(/"Ready"/, PATIENT.timeout);
  return container;
}

/** When the master has its slave. */
async function createTopic(master: string): Promise<void> {
  using wire = await Wire.connect(master);
  const status = async () => (await wire.success({ code: GET_BROKER_HA_STATUS })).body.toString();
  await expect.poll(status, PATIENT).toContain('"inSyncSlaveNums":1');
  const queues = { readQueueNums: 4, writeQueueNums: 4, perm: 6, order: 'false' };
  const fields = { topic: TOPIC, defaultTopic: 'TBW102', topicFilterType: 'SINGLE_TAG', ...queues };
  await wire.success({ code: UPDATE_AND_CREATE_TOPIC, fields });
}
