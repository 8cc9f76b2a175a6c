/**
 * Runs the models of `test/simulation/life` against real brokers. It is a program because the models
 * never end, and must run in the clients' network namespace. It prints "complaint TEXT" for each
 * broken promise. On SIGTERM it waits for the last messages, checks all again and prints its counts.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Command } from '../../protocol/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { isSearch } from '../levels/level.ts';
import { GroupClient } from '../simulation/life/group-client.ts';
import { AdminModel } from '../simulation/life/models/admin-model.ts';
import { LockModel } from '../simulation/life/models/lock-model.ts';
import { MessageModel } from '../simulation/life/models/message-model.ts';
import { streams } from '../simulation/life/models/streams.ts';
import type { Counts } from './models.ts';

/** Quiet tenants are checked this often. */
const AUDIT_PERIOD_MS = 5000;
const DRAIN_MS = 60_000;
/** Only the search has the machine to itself. The lives check the exact limit of lost commits. */
const CLIENT_PAUSE_MS = isSearch ? 0 : 2000;

const { positionals: brokers, values } = parseArgs({
  allowPositionals: true,
  options: { 'forget-locks': { type: 'boolean' } },
});
const counts = { consumedAgain: 0 };

/** Counts the messages that the next owner of the consumer's queue would get again. */
class CountingClient extends GroupClient {
  #committed = 0;

  override async attempt(...request: Parameters<GroupClient['attempt']>) {
    const answer = await super.attempt(...request);
    const [name, fields] = request;
    if (answer !== undefined && name === 'UPDATE_CONSUMER_OFFSET') {
      this.#committed = Number(fields['commitOffset']);
    }
    return answer;
  }

  /** The model of messages reads nothing from the master but the group's offset. */
  override async readFromMaster<T>(read: () => Promise<T | undefined>): Promise<T> {
    const answer = await super.readFromMaster(read);
    const offset = Number((answer as Command).fields['offset'] ?? 0);
    counts.consumedAgain += Math.max(0, this.#committed - offset);
    this.#committed = offset;
    return answer;
  }
}

const complaints = new Set<string>();

function complain(complaint: string): void {
  if (!complaints.has(complaint)) console.log(`complaint ${new Date().toISOString()} ${complaint}`);
  complaints.add(complaint);
}

const runtime = nodeRuntime();
const messages = new MessageModel(complain, streams.plain);
const delayed = new MessageModel(complain, streams.delayed);
const timed = new MessageModel(complain, streams.timed);
for (const model of [messages, delayed, timed]) model.clientPauseMs = CLIENT_PAUSE_MS;
const admin = new AdminModel(complain);
const others = [
  delayed,
  timed,
  admin,
  ...(values['forget-locks'] === true ? [] : [new LockModel(complain)]),
];
const isDrained = (): boolean => [messages, delayed, timed].every((model) => model.isDrained);
const end = Promise.withResolvers();
process.once('SIGTERM', end.resolve);
await messages.start(() => new CountingClient(runtime, () => brokers));
for (const model of others) await model.start(() => new GroupClient(runtime, () => brokers));
setInterval(() => void admin.audit(), AUDIT_PERIOD_MS);
while (messages.acknowledged === 0 || admin.worked === 0) await sleep(20);
console.log('started');

await end.promise;
for (const model of [messages, ...others]) model.isSending = false;
const deadline = performance.now() + DRAIN_MS;
while (!isDrained() && performance.now() < deadline) await sleep(50);
if (!isDrained()) complain('an acknowledged message is lost: it is not delivered');
// The first may have begun before the end.
await admin.audit();
await admin.audit();
const result: Counts = {
  ...counts,
  changes: admin.worked,
  messages: messages.acknowledged,
  delayedAgain: delayed.queue.repeats,
  timedAgain: timed.queue.repeats,
};
process.stdout.write(`counts ${JSON.stringify(result)}\n`, () => process.exit(0));
