/** Repeated sends and checks store a half message several times. One commit must end all copies. */
import { expect, test } from 'vitest';
import { HALF_TOPIC, OPERATION_HALF_TOPIC } from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import { type BrokerWorld, withBroker } from '../../../test/fakes/broker-world.ts';
import {
  CheckedProducer,
  COMMIT,
  end,
  type Half,
  records,
  sendHalf,
  textsIn,
} from '../../../test/fakes/transaction-requests.ts';
import { replace } from '../../../test/planted-defects.ts';
import { HalfMessages } from './half-messages.ts';

const OPTIONS = [
  'transactionTimeOut=1000',
  'transactionCheckInterval=100',
  'flushDiskType=SYNC_FLUSH',
];

const SLOW_CHECKS = ['transactionTimeOut=1000', 'transactionCheckInterval=2000'];

/** `copies` is the number of half messages in the log when the commit arrives. */
const cases = [1, 2, 3].flatMap((sends) =>
  [1, 2, 3].map((checks) => ({ sends, copies: sends + checks })),
);

async function storeCopies(world: BrokerWorld, { copies, sends }: (typeof cases)[number]) {
  await using _silent = await CheckedProducer.join(world.runtime);
  const halves = [];
  for (let count = 0; count < sends; count++) {
    halves.push(await sendHalf(world, 'paid'));
    await sleep(world.runtime.clock, 300);
  }
  world.disk.syncUsMin = world.disk.syncUsMax = 200_000;
  const queue = world.broker.store.topic(HALF_TOPIC).queue(0);
  while (queue.nextOffset < copies) await sleep(world.runtime.clock, 1);
  return halves.at(-1) as Half;
}

async function findCopies(world: BrokerWorld): Promise<Half[]> {
  return (await records(world, HALF_TOPIC, 0)).map(({ logOffset, queueOffset }) => ({
    tranStateTableOffset: queueOffset,
    commitLogOffset: logOffset,
  }));
}

async function commit(world: BrokerWorld, half: Half): Promise<void> {
  while ((await end(world, half, COMMIT)).code !== 0) await sleep(world.runtime.clock, 10);
}

/** Cuts the log between the first commit and its note. */
async function loseNote(world: BrokerWorld): Promise<void> {
  const [note] = await records(world, OPERATION_HALF_TOPIC, 0);
  const { store } = world.broker;
  store.truncate(store.rawLog.boundaryAt(note?.logOffset ?? -1) ?? store.minOffset);
  {
    // This master notes only the committed copy, and stops before it has loaded the others.
    using _ = replace(HalfMessages.prototype, 'knowsAllEnds', () => () => false);
    await world.restart();
    await sendHalf(world, 'later');
  }
  await world.restart();
}

test.each(cases)('a commit arrives while the last copy is not confirmed: %j', (given) =>
  withBroker(OPTIONS, async (world) => {
    await commit(world, await storeCopies(world, given));
    expect(await textsIn(world)).toEqual(['paid']);
    // A producer that is asked about a copy commits that copy too.
    for (const half of await findCopies(world)) await commit(world, half);
    expect(await textsIn(world)).toEqual(['paid']);
  }),
);

/** `named` is the index of the copy that the commit names: a send, or the copy that its check stored. */
const commits = [1, 2, 3].flatMap((sends) =>
  Array.from({ length: 2 * sends }, (_, named) => ({ sends, named })),
);

test.each(commits)('the log ends before the note of a commit of checked sends: %j', (given) =>
  withBroker(SLOW_CHECKS, async (world) => {
    const { named, sends } = given;
    await storeCopies(world, { sends, copies: 2 * sends });
    await sleep(world.runtime.clock, 500);
    await commit(world, (await findCopies(world))[named] as Half);
    await loseNote(world);
    for (const half of (await findCopies(world)).slice(0, 2 * sends)) await commit(world, half);
    expect(await textsIn(world)).toEqual(['paid']);
  }),
);

test('a commit is not repeated if the log ends before its note; its key can be used again', async () => {
  await withBroker(SLOW_CHECKS, async (world) => {
    // While this is open, the saved progress stays before the other one.
    await sendHalf(world, 'open');
    const half = await sendHalf(world, 'torn');
    await end(world, half, COMMIT);
    await loseNote(world);
    await end(world, half, COMMIT);
    expect(await textsIn(world)).toEqual(['torn']);
    expect(await textsIn(world, OPERATION_HALF_TOPIC, 0)).toEqual(['1,']);
    await end(world, await sendHalf(world, 'torn'), COMMIT);
    expect(await textsIn(world)).toEqual(['torn', 'torn']);
  });
});
