import { expect, test } from 'vitest';
import { type Runtime, sleep } from '../runtime/mod.ts';
import { replace } from '../test/planted-defects.ts';
import { type Defect, findDefect } from '../test/simulation/cluster-life/planted-defects.ts';
import { Pauses } from './consumer/handlers/pauses.ts';
import { Member } from './consumer/member.ts';
import { Progress } from './consumer/progress.ts';
import { Receipt } from './consumer/receipt.ts';
import { Producer, type ProducerOptions } from './producer/producer.ts';
import { BrokerPin } from './producer/queue-choice.ts';
import { SendRoom } from './producer/send-room.ts';

const defects: Record<string, Defect> = {
  'a producer does not wait for its sends': {
    found: /^unflushed/,
    seed: 71,
    plant: () => replace(SendRoom.prototype, 'flush', () => () => Promise.resolve()),
  },

  'a full producer refuses a send': {
    found: /^refused/,
    seed: 86,
    plant: () =>
      replace(
        SendRoom.prototype,
        'enter',
        (real, room) =>
          (...given) =>
            room.isFull ? Promise.reject(new Error('The producer is full')) : real(...given),
      ),
  },

  'a producer counts a stall against its sends': {
    found: /^refused/,
    seed: 71,
    plant: () => replace(Producer, 'start', (real) => withPlainTimeout(real)),
  },

  'a paused consumer goes on': {
    found: /^unpaused/,
    seed: 71,
    plant: () => replace(Pauses.prototype, 'has', () => () => false),
  },

  'a consumer gives a message up as failed': {
    found: /^retry spent/,
    seed: 71,
    plant: () =>
      replace(Receipt.prototype, 'giveBack', (real) => (delayMs) => real(delayMs, false)),
  },

  'a client commits what its handlers have not finished': {
    found: /^(?:lost|lag too low)/,
    seed: 23,
    plant: () =>
      replace(Progress.prototype, 'begin', (real) => (_messages, next) => real([], next)),
  },

  'a client drops a message whose handler has failed': {
    found: /^lost/,
    seed: 87,
    plant: () => replace(Member.prototype, 'handBack', () => () => Promise.resolve(true)),
  },

  'an idempotent producer repeats a send in another broker group': {
    found: /^twice/,
    seed: 250,
    plant: () => replace(BrokerPin.prototype, 'noteDoubt', () => () => undefined),
  },
};

test.each(Object.entries(defects))('a life of a cluster finds: %s', async (_, defect) => {
  expect(await findDefect(defect)).toMatch(defect.found);
});

function withPlainTimeout(start: typeof Producer.start): typeof Producer.start {
  const startPlainly = (runtime: Runtime, options: ProducerOptions): Producer => {
    const producer = start(runtime, options);
    const timeOut = async (): Promise<never> => {
      await sleep(runtime.clock, 3000);
      throw new Error('The send has timed out');
    };
    replace(
      producer,
      'send',
      (real) =>
        (...given) =>
          Promise.race([real(...given), timeOut()]),
    );
    return producer;
  };
  return startPlainly as typeof Producer.start;
}
