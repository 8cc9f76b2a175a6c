/** A group of three brokers of the last release and its controller are upgraded one process at a time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { decodeRecords } from '../../protocol/mod.ts';
import type { BrokerProcess } from '../processes/broker-process.ts';
import { startController, waitForMaster } from '../processes/controller.ts';
import { checkOutEarlierRelease } from '../processes/earlier-release.ts';
import { startBroker, startNameServer } from '../processes/gantry.ts';
import { pullFields, sendFields } from '../processes/message-fields.ts';
import { ALL_PARTS, deleteNamed, makeNamed, partsNamed } from '../processes/named-settings.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';

const CONTROLLER = '127.0.73.8:9878';
const NAME_SERVER = '127.0.73.9:9876';
const BROKERS = [1, 2, 3].map((octet) => `127.0.73.${octet}:10911`);
const PULL_MESSAGE = 11;
const SEND_MESSAGE_V2 = 310;
const WITHIN = { timeout: 30_000 };
const options = {
  enableControllerMode: true,
  controllerAddr: CONTROLLER,
  allAckInSyncStateSet: true,
  minInSyncReplicas: 2,
  slaveReadEnable: true,
  mappedFileSizeCommitLog: 8_388_608,
};

const master = (inSync = 3) => waitForMaster(CONTROLLER, 'broker-a', inSync);

test('from 0.3.0, no message is lost and no change is undone', { timeout: 240_000 }, async () => {
  using scratch = new Scratch();
  const checkout = checkOutEarlierRelease(scratch.path);
  const place = (address: string) => ({
    address,
    folder: `${scratch.path}/${BROKERS.indexOf(address)}`,
    nameServer: NAME_SERVER,
    options,
  });
  await using _names = await startNameServer(NAME_SERVER, `${scratch.path}/names`);
  await using oldController = startController(CONTROLLER, `${scratch.path}/controller`, checkout);
  await using running = new AsyncDisposableStack();
  const brokers = new Map<string, BrokerProcess>();
  for (const address of BROKERS) {
    brokers.set(address, running.use(await startBroker({ ...place(address), checkout })));
  }
  const changes = new Changes();
  await changes.next(await master());
  for (const address of BROKERS) await changes.expectOn(address);
  await using sender = new Sender();
  // In an orderly stop it sees the brokers' connections close, and may elect another old broker.
  await oldController.stop('SIGKILL');
  await using _controller = startController(CONTROLLER, `${scratch.path}/controller`);

  const first = await master();
  for (const address of BROKERS.filter((other) => other !== first)) {
    await brokers.get(address)?.process.stop();
    await changes.next(await master(2));
    running.use(await startBroker(place(address)));
    await changes.next(await master());
  }
  for (const address of BROKERS) await changes.expectOn(address);
  await brokers.get(first)?.process.stop();
  await sender.hasMore();
  await changes.next(await master(2));
  running.use(await startBroker(place(first)));
  await changes.next(await master());
  await sender.hasMore();

  const acknowledged = await sender.stop();
  for (const address of BROKERS) {
    await changes.expectOn(address);
    await expect.poll(() => missingOn(address, acknowledged)).toEqual([]);
  }
});

/** Each change makes two names, and deletes one of those before. */
class Changes {
  #count = 0;

  async next(address: string): Promise<void> {
    const number = this.#count++;
    for (const name of [`Kept${number}`, `Brief${number}`]) {
      // A master refuses sends for a moment after a change of its group.
      await vi.waitFor(() => makeNamed(address, name), WITHIN);
    }
    if (number > 0) await deleteNamed(address, `Brief${number - 1}`);
  }

  async expectOn(address: string): Promise<void> {
    for (let number = 0; number < this.#count; number++) {
      const brief = number === this.#count - 1 ? ALL_PARTS : [];
      const parts = (name: string) =>
        expect.poll(() => partsNamed(address, name), { message: `${name} on ${address}` });
      await parts(`Kept${number}`).toEqual(ALL_PARTS);
      await parts(`Brief${number}`).toEqual(brief);
    }
  }
}

/** Sends all the time, to whichever broker takes messages. */
class Sender implements AsyncDisposable {
  readonly #acknowledged: string[] = [];
  #isStopped = false;
  readonly #running = this.#run();

  async hasMore(): Promise<void> {
    const { length } = this.#acknowledged;
    await vi.waitUntil(() => this.#acknowledged.length > length + 10, WITHIN);
  }

  async stop(): Promise<string[]> {
    this.#isStopped = true;
    await this.#running;
    return this.#acknowledged;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  async #run(): Promise<void> {
    for (let number = 0, at = 0; !this.#isStopped; number++) {
      const body = `message ${number}`;
      if (await isAccepted(BROKERS[at % BROKERS.length] ?? '', body)) this.#acknowledged.push(body);
      else at++;
      await sleep(10);
    }
  }
}

async function isAccepted(address: string, body: string): Promise<boolean> {
  const request = { code: SEND_MESSAGE_V2, fields: sendFields('Load', 0, 1) };
  try {
    using wire = await Wire.connect(address, 0);
    return (await wire.call({ ...request, body: Buffer.from(body) })).code === 0;
  } catch {
    return false;
  }
}

async function missingOn(address: string, bodies: readonly string[]): Promise<string[]> {
  using wire = await Wire.connect(address);
  const missing = new Set(bodies);
  for (let offset = 0; ;) {
    const answer = await wire.call({ code: PULL_MESSAGE, fields: pullFields('Load', 0, offset) });
    if (answer.code !== 0) return [...missing];
    for (const { body } of decodeRecords(answer.body)) missing.delete(body.toString());
    offset = Number(answer.fields['nextBeginOffset']);
  }
}
