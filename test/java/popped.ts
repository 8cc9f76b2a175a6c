/**
 * Leaves popped messages in a broker, and checks that the next broker on its store finishes them. The
 * four messages of a topic are: acknowledged here, acknowledged there, never acknowledged, not popped.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import type { Three } from '../fakes/pop-world.ts';
import type { Wire } from '../processes/wire.ts';
import { PopClient, type PopFields, type PoppedMessage } from '../simulation/mod.ts';
import { createTopic, send } from './pending.ts';

export interface LeftPops {
  readonly topic: string;
  readonly plain: Three;
  readonly ordered: Three;
}

const HOUR_MS = 3_600_000;

/** The group `brief` acknowledges two of its messages; the third is due after `soonMs`. */
export async function leavePops(wire: Wire, topic: string, soonMs: number): Promise<LeftPops> {
  await createTopic(wire, topic);
  for (const n of [0, 1, 2, 3]) await send(wire, topic, { n });
  const begin = async (group: string, invisibleTime: number): Promise<Three> => {
    const popClient = popClientOf(wire, topic, group);
    const three = (await popClient.pop({
      bornTime: Date.now(),
      maxMsgNums: 3,
      invisibleTime,
    })) as Three;
    expect(shown(three)).toEqual(['0', '1', '2']);
    expect(await popClient.ack(three[0])).toBe(0);
    return three;
  };
  const [, second] = await begin('brief', soonMs);
  const left = {
    topic,
    plain: await begin('plain', HOUR_MS),
    ordered: await begin('ordered', HOUR_MS),
  };
  // Gantry writes an early acknowledgement into the checkpoint, and a later one as a note of its own.
  await sleep(1000);
  expect(await popClientOf(wire, topic, 'brief').ackAll([second])).toBe(0);
  return left;
}

export async function finishPops(wire: Wire, left: LeftPops): Promise<void> {
  const ordered = popClientOf(wire, left.topic, 'ordered');
  expect((await ordered.ask({ bornTime: Date.now(), pollTime: 500 })).code).toBe(210);
  for (const group of ['plain', 'ordered'] as const) {
    const popClient = popClientOf(wire, left.topic, group);
    expect(await popClient.ack(left[group][1])).toBe(0);
    await popClient.change(left[group][2], 0);
  }
  for (const group of ['plain', 'ordered', 'brief']) {
    expect([group, ...(await consume(wire, left.topic, group, 2))]).toEqual([
      group,
      '2 again',
      '3',
    ]);
  }
}

/** Checks that nothing comes again after `finishPops`. */
export async function expectFinished(wire: Wire, { topic }: LeftPops): Promise<void> {
  for (const group of ['plain', 'ordered', 'brief']) {
    expect(await consume(wire, topic, group, 0)).toEqual([]);
  }
}

/** Pops and acknowledges until there were `count` messages and then an empty answer. */
async function consume(wire: Wire, topic: string, group: string, count: number): Promise<string[]> {
  const popClient = popClientOf(wire, topic, group);
  const all: PoppedMessage[] = [];
  for (const deadline = performance.now() + 90_000; performance.now() < deadline;) {
    const popped = await popClient.pop({ bornTime: Date.now(), pollTime: 500 });
    for (const message of popped) await popClient.ack(message);
    all.push(...popped);
    if (popped.length === 0 && all.length >= count) break;
  }
  return shown(all).toSorted();
}

function popClientOf(wire: Wire, topic: string, consumerGroup: string): PopClient {
  const usual: PopFields = {
    topic,
    consumerGroup,
    order: consumerGroup === 'ordered',
    invisibleTime: HOUR_MS,
    pollTime: 20_000,
  };
  return new PopClient((request) => wire.call(request), usual);
}

function shown(messages: readonly PoppedMessage[]): string[] {
  return messages.map(
    ({ properties, retries }) => `${properties.get('n')}${retries > 0 ? ' again' : ''}`,
  );
}
