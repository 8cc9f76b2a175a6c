/** For how long neither site takes messages. Both are asked all the time, so routes do not count. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { switchOver } from '../../../admin/mod.ts';
import { check, describeViolations } from '../../history/checker.ts';
import { longestPauseMs } from '../../history/figures.ts';
import { Recording } from '../../history/recording.ts';
import { makeTopics } from '../admin.ts';
import { BENCH_GROUP, BENCH_TOPIC, manyTopic } from '../frames.ts';
import { OTHER, SITES, type SiteName } from './network.ts';
import { placeAt } from './numbered-load.ts';
import { addressOf, type Sites } from './sites.ts';

const PROBE_MS = 5;
/** The former primary then asks for a snapshot, which may delay sends once more. */
const WATCH_MS = 500;
const TOPICS_AT_A_TIME = 100;
const BODY = Buffer.alloc(1024);

export async function switchover(sites: Sites, rounds: number): Promise<void> {
  await sites.start('east', 2);
  await sites.start('west', 2);
  let primary: SiteName = 'east';
  for (const topics of [1, 10_000]) {
    await addTopics(sites, primary, topics);
    for (const roundTripMs of [50, 150]) {
      await sites.link.open({ roundTripMs });
      for (let round = 0; round < rounds; round++) {
        primary = OTHER[primary];
        await sites.untilReady(primary);
        const pauseMs = await timePause(sites, primary);
        console.log(`  ${topics} topics, ${roundTripMs} ms: a pause of ${pauseMs} ms`);
      }
    }
  }
}

/** Each gets a message. */
async function addTopics(sites: Sites, site: SiteName, length: number): Promise<void> {
  const names = Array.from({ length }, (_, number) => manyTopic(number));
  await makeTopics(addressOf(site), names);
  while (names.length > 0) {
    await Promise.all(names.splice(-TOPICS_AT_A_TIME).map((it) => sites.send(site, BODY, it)));
  }
}

/** The longest time between two acknowledgements. */
async function timePause(sites: Sites, to: SiteName): Promise<number> {
  const recording = new Recording(() => performance.now());
  const start = { atMs: performance.now() };
  const watch = { isOn: true };
  const probes = SITES.map(async (site) => {
    for (let count = 0; watch.isOn; await sleep(PROBE_MS)) {
      const id = `${site}.${count++}`;
      recording.write({ type: 'send', id, client: site, topic: BENCH_TOPIC });
      const answer = await sites.send(site, BODY).catch(() => undefined);
      const place = answer && placeAt(0, Number(answer.fields['queueOffset']));
      if (place !== undefined) recording.write({ type: 'acknowledged', id, place });
    }
  });
  // A consumer's commits reach the log until the last moment.
  const commit = async (): Promise<void> => {
    const queue = { consumerGroup: BENCH_GROUP, topic: BENCH_TOPIC, queueId: 0 };
    for (let commitOffset = 0; watch.isOn; commitOffset++) {
      const header = { ...queue, commitOffset };
      await sites.ask(addressOf(OTHER[to]), 'UPDATE_CONSUMER_OFFSET', header).catch(() => {});
      await sleep(2 * PROBE_MS);
    }
  };
  probes.push(commit());
  try {
    await switchOver(sites.admins[to]);
    await Promise.all([sleep(WATCH_MS), sites.untilReady(OTHER[to])]);
  } finally {
    watch.isOn = false;
  }
  const end = { atMs: performance.now() };
  await Promise.all(probes);
  const history = recording.read();
  assert.deepEqual(describeViolations(check(history)), []);
  const moments = [start, end, ...history.all('acknowledged')];
  return Math.round(longestPauseMs(moments.toSorted((one, other) => one.atMs - other.atMs)));
}
