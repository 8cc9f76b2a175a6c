/**
 * The dashboard beside a broker with 10,000 topics and groups, in each of which the group is behind;
 * and how soon it shows a new master. The arguments choose parts: pages, sends, failover.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setPriority } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import type { Browser } from 'playwright-core';
import { launchChromium, Viewer } from '../browser/viewer.ts';
import { Api, startDashboard, writeSetting } from '../processes/dashboard.ts';
import { gantry, startBroker, startNameServer } from '../processes/gantry.ts';
import type { PodStatus } from '../processes/local-cluster.ts';
import { pullFields, sendFields } from '../processes/message-fields.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { joinGroups, makeTopics } from './admin.ts';
import { cpuSecondsOf } from './machine.ts';

const [BROKER, NAMES, DASHBOARD] = ['127.0.77.1:10911', '127.0.77.2:9876', '127.0.77.3:18082'];
const URL = `http://${DASHBOARD}/`;
const COUNT = 10_000;
/** One whole period of the dashboard's readings at this size. */
const PERIOD_MS = 16_000;
const [UPDATE_CONSUMER_OFFSET, SEND_MESSAGE] = [15, 310];
const body = Buffer.from('hello');
const api = new Api(DASHBOARD);

const isWanted = (part: string): boolean =>
  process.argv.length === 2 || process.argv.includes(part);
await using chromium = await launchChromium();
if (isWanted('pages') || isWanted('sends')) await measureLargeCluster(chromium);
if (isWanted('failover')) await measureFailover(chromium);

async function measureLargeCluster(browser: Browser): Promise<void> {
  using scratch = new Scratch();
  const folder = scratch.path;
  await using _names = await startNameServer(NAMES, `${folder}/names`);
  const options = {
    topicsMax: 3 * COUNT,
    consumerGroupsMax: 2 * COUNT,
    channelExpiredTimeout: 3_600_000,
  };
  await using broker = await startBroker({ address: BROKER, folder, nameServer: NAMES, options });
  const names = Array.from({ length: COUNT }, (_item, at) => `name-${at}`);
  await makeTopics(BROKER, names);
  using wire = await Wire.connect(BROKER, 60_000);
  for (let first = 0; first < COUNT; first += 100) await use(wire, names.slice(first, first + 100));
  await pause(10_000);
  await using dashboard = await startDashboard({ address: DASHBOARD, folder, nameServer: NAMES });
  const { topicCount, groupCount } = await api.call('/overview');
  console.log('Topics and groups', topicCount, groupCount);
  if (isWanted('pages')) {
    await measurePages(browser);
    await measureLargeBody(browser, wire);
    for (const viewers of [1, 50]) await countRequests(viewers);
  }
  if (isWanted('sends')) await compareSends(wire, dashboard.pid, broker.process.pid);
  const peak = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${dashboard.pid}/status`, 'utf8'))?.[1];
  console.log('Peak memory of the dashboard, MiB', Math.round(Number(peak) / 1024));
}

async function use(wire: Wire, names: readonly string[]): Promise<void> {
  await joinGroups(wire, names);
  const useQueue = async (topic: string): Promise<void> => {
    await wire.success({ code: SEND_MESSAGE, fields: sendFields(topic, 0, 8), body });
    const fields = { ...pullFields(topic, 0, 0), consumerGroup: topic };
    await wire.success({ code: UPDATE_CONSUMER_OFFSET, fields });
  };
  await Promise.all(names.map(useQueue));
}

function report(title: string, times: readonly number[], shares = [0.5, 0.95, 1]): void {
  const sorted = times.toSorted((left, right) => left - right);
  const at = (share: number) =>
    `p${100 * share} ${sorted[Math.round(share * (sorted.length - 1))]?.toFixed(2)}`;
  console.log(`${title}, ms: ${shares.map(at).join(', ')} (${times.length} times)`);
}

/** Waits in the page until `condition` holds, and returns the page's own time after `start` ran. */
function timeInPage(viewer: Viewer, start: string, condition: string): Promise<number> {
  return viewer.page.evaluate(`new Promise((resolve) => {
    let beginMs = performance.now();
    ${start};
    const look = () => (${condition} ? resolve(performance.now() - beginMs) : requestAnimationFrame(look));
    look();
  })`);
}

async function measurePages(browser: Browser): Promise<void> {
  const first: number[] = [];
  for (let run = 0; run < 10; run++) {
    await using viewer = await Viewer.at(browser, URL);
    await viewer.page.goto(URL, { waitUntil: 'commit' });
    first.push(await timeInPage(viewer, 'beginMs = 0', 'document.querySelector("tbody a")'));
    const files =
      '["navigation", "resource"].flatMap((type) => performance.getEntriesByType(type))';
    const bytes = `${files}.filter(({ name }) => !name.includes('/api/')).reduce((sum, one) => sum + one.transferSize, 0)`;
    if (run === 0) console.log('First load, bytes', await viewer.page.evaluate(bytes));
  }
  report('First page, empty cache', first);
  await using viewer = await Viewer.at(browser, URL);
  await viewer.open('/groups');
  const times = { paging: [] as number[], search: [] as number[] };
  const rows = 'document.querySelector("tbody").textContent';
  for (let run = 0; run < 150; run++) {
    const next = `const before = ${rows}; document.querySelector(".card-footer button:last-child").click()`;
    times.paging.push(await timeInPage(viewer, next, `${rows} !== before`));
    await pause(50);
    const type = `const box = document.querySelector("search input"); box.value = "e-${1000 + 59 * run}"; box.dispatchEvent(new Event("input"))`;
    times.search.push(
      await timeInPage(
        viewer,
        type,
        `document.querySelector("#hits").textContent.includes("nam" + box.value)`,
      ),
    );
    await pause(50);
  }
  report('From a click to the next page of groups', times.paging);
  report('From a key to the hits of the search box', times.search);
}

async function measureLargeBody(browser: Browser, wire: Wire): Promise<void> {
  await wire.success({
    code: SEND_MESSAGE,
    fields: sendFields('name-1', 1, 8),
    body: randomBytes(4 * 2 ** 20),
  });
  await using viewer = await Viewer.at(browser, URL);
  await viewer.open('/topics/name-1');
  const click = 'document.querySelector("tbody a").click()';
  const shownMs = await timeInPage(
    viewer,
    `window.longest = 0; new PerformanceObserver((list) => list.getEntries().forEach((task) => { longest = Math.max(longest, task.duration); })).observe({ type: 'longtask' }); ${click}`,
    'document.querySelector(".body")',
  );
  await pause(1000);
  console.log('A binary body of 4 MiB, ms', {
    shown: Math.round(shownMs),
    longestTask: await viewer.page.evaluate('longest'),
  });
}

/** Each viewer follows the overview, and asks for both lists and one group as the pages do. */
async function countRequests(viewers: number): Promise<void> {
  const count = async (): Promise<number> => {
    const metrics = await (await fetch(`http://${BROKER.replace(/\d+$/, '8090')}/metrics`)).text();
    const counts = metrics.matchAll(/^rocketmq_rpc_latency_milliseconds_count.* (\d+)$/gm);
    return [...counts].reduce((sum, [, value]) => sum + Number(value), 0);
  };
  const before = await count();
  const endMs = performance.now() + 2 * PERIOD_MS;
  const view = async (_item: unknown, index: number): Promise<void> => {
    await pause((3000 * index) / viewers);
    const events = await api.send('/events');
    while (performance.now() < endMs) {
      await Promise.all(['/topics', '/groups', '/groups/name-7'].map((path) => api.call(path)));
      await pause(3000);
    }
    await events.body?.cancel();
  };
  const all = Promise.all(Array.from({ length: viewers }, view));
  await pause(2 * PERIOD_MS);
  console.log(
    `Requests to the broker in ${2 * PERIOD_MS} ms with ${viewers} viewers`,
    (await count()) - before,
  );
  await all;
}

/** One send after the other with a pause of a millisecond, while the dashboard runs or is stopped. */
async function compareSends(wire: Wire, dashboard: number, broker: number): Promise<void> {
  // A dashboard does not usually take processor time from a broker and its producers.
  setPriority(dashboard, 19);
  const sides = {
    with: { times: [] as number[], cpu: 0 },
    without: { times: [] as number[], cpu: 0 },
  };
  for (const side of ['with', 'without', 'without', 'with', 'with', 'without'] as const) {
    process.kill(dashboard, side === 'with' ? 'SIGCONT' : 'SIGSTOP');
    const [endMs, cpu] = [performance.now() + PERIOD_MS, cpuSecondsOf(broker)];
    while (performance.now() < endMs) {
      const beginMs = performance.now();
      await wire.success({ code: SEND_MESSAGE, fields: sendFields('name-0', 1, 8), body });
      sides[side].times.push(performance.now() - beginMs);
      await pause(1);
    }
    sides[side].cpu += cpuSecondsOf(broker) - cpu;
  }
  process.kill(dashboard, 'SIGCONT');
  for (const [side, { times, cpu }] of Object.entries(sides)) {
    report(
      `Sends ${side} the dashboard (broker: ${cpu.toFixed(1)} s of processor)`,
      times,
      [0.5, 0.99, 0.999],
    );
  }
}

async function measureFailover(browser: Browser): Promise<void> {
  using scratch = new Scratch();
  const folder = scratch.path;
  const run = (...command: string[]) => gantry(command, { cwd: folder }).done();
  const spec = {
    auth: { enabled: false },
    nameServer: { replicas: 1 },
    controller: { replicas: 1 },
    brokerSets: [{ name: 'main', replicas: 3 }],
  };
  const manifest = {
    apiVersion: 'gantrymq.io/v1alpha1',
    kind: 'RocketMQCluster',
    metadata: { name: 'shop' },
    spec,
  };
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => void (await run('down')));
  await run('up', '-f', writeSetting(folder, 'cluster.yaml', manifest), '--nameserver', NAMES);
  stack.use(await startDashboard({ address: DASHBOARD, folder, nameServer: NAMES }));
  const viewer = stack.use(await Viewer.at(browser, URL));
  await viewer.open('/brokers/shop-main-0');
  const master =
    '[...document.querySelectorAll("tbody tr")].find((row) => row.textContent.includes("Master"))?.querySelector("a").textContent';
  const times: number[] = [];
  for (let kill = 0; kill < 10; kill++) {
    await viewer.page.getByText('can lose 2 of').waitFor({ timeout: 60_000 });
    const { pods } = JSON.parse(await run('status', '-o', 'json')) as { pods: PodStatus[] };
    const address = await viewer.page.evaluate<string>(master);
    const shown = timeInPage(viewer, '', `![undefined, "${address}"].includes(${master})`);
    const { name, pid } = pods.find((pod) => pod.address === address) as PodStatus;
    process.kill(pid as number, 'SIGKILL');
    times.push(await shown);
    // Otherwise each restart would wait twice as long as the one before.
    await run('stop', name);
    await run('start', name);
    await pause(2000 + 170 * kill);
  }
  report('From kill -9 of the master to the new master on the screen', times);
}
