/**
 * All clients of a broker that loses power, and their complaints. The checker of histories judges the
 * clients of one queue. The others are the models of the simulator. These allow no loss, so without
 * `flush: Sync` their messages count only when they are flushed.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { check, describeViolations, type Rule } from '../history/checker.ts';
import type { Event } from '../history/events.ts';
import { Recording } from '../history/recording.ts';
import { MessageKinds, OUTCOME_MS } from '../simulation/clients/message-kinds.ts';
import { GroupClient } from '../simulation/life/group-client.ts';
import { AdminModel } from '../simulation/life/models/admin-model.ts';
import { KeyModel } from '../simulation/life/models/key-model.ts';
import { LiteModel } from '../simulation/life/models/lite-model.ts';
import type { Model } from '../simulation/life/models/model.ts';
import { PopModel } from '../simulation/life/models/pop-model.ts';
import { QueueClients } from './queue-clients.ts';

const WAIT_MS_MAX = 30_000;
/** They hold only once the consumer has had its time. */
const FINAL_RULES: readonly Rule[] = ['lost', 'skipped'];

export interface Counts {
  /** Messages of all kinds. */
  readonly acknowledged: number;
  /** Of topics, groups and offsets. */
  readonly changes: number;
  readonly lost: number;
  /** Acknowledged messages at the end of the log, which only `flush: Sync` promises to keep. */
  readonly lostAtTheEnd: number;
  readonly skipped: number;
}

export class Clients {
  readonly complaints = new Set<string>();
  readonly #complain = (complaint: string): void => void this.complaints.add(complaint);
  readonly #runtime = nodeRuntime();
  readonly #broker: string;
  readonly #isSync: boolean;
  readonly #auditor: GroupClient;
  readonly #recording = new Recording(() => performance.now());
  readonly #queue = new QueueClients(this.#recording.write);
  readonly #admin = new AdminModel(this.#complain);
  readonly #models: Model[] = [this.#admin];
  readonly #kinds = new MessageKinds();
  /** When the messages of `#kinds` were acknowledged, unless a cut may have taken them. */
  readonly #promised = new Map<string, number>();
  /** The ids in the queue when it was last read. */
  #stored = new Set<string>();
  #lastStartMs = 0;

  constructor(broker: string, isSync: boolean) {
    this.#broker = broker;
    this.#isSync = isSync;
    this.#auditor = this.#connect();
    // A lost end of the log can undo a pop or its acknowledgement. Every message must still come.
    const ofPop = isSync ? this.#complain : () => undefined;
    this.#models.push(new KeyModel(this.#complain), new PopModel(ofPop));
    if (isSync) this.#models.push(new LiteModel(this.#complain));
  }

  get queueCounts(): Omit<Counts, 'changes'> {
    const history = this.#recording.read();
    const violations = check(history);
    const count = (rule: Rule): number =>
      new Set(violations.flatMap((it) => (it.rule === rule ? it.messages : []))).size;
    const cutOff = [...history.messages.values()].filter(
      (it) => it.acknowledged && !this.#stored.has(it.send.id) && history.mayBeGone(it),
    );
    return {
      acknowledged: history.all('acknowledged').length,
      lost: count('misplaced'),
      lostAtTheEnd: cutOff.length,
      skipped: count('skipped'),
    };
  }

  /** Resolves when messages of all kinds are acknowledged. */
  async start(): Promise<void> {
    const Client = this.#isSync ? GroupClient : FlushAwaitingClient;
    await inTime(this.#queue.start(() => this.#connect()));
    for (const model of this.#models) await inTime(model.start?.(() => this.#connect(Client)));
    this.#kinds.onAcknowledged = (name) => this.#promised.set(name, performance.now());
    this.#kinds.start(this.#runtime, { broker: this.#broker, senders: 4, pauseMs: 60 });
    this.#queue.isSending = true;
    if (await until(() => Object.values(this.#kinds.counts()).every((count) => count > 0))) return;
    throw new Error(`Cannot send all kinds of messages: ${JSON.stringify(this.#kinds.counts())}`);
  }

  onCut(): void {
    this.#queue.isSending = false;
  }

  /** Compares what the broker shows with what it has promised before its start at `startMs`. */
  async audit(startMs: number): Promise<void> {
    await this.#readQueue();
    const keptUntilMs = Math.max(this.#findNewestSurvivorMs(), this.#lastStartMs);
    const losesFromMs = this.#isSync ? undefined : keptUntilMs;
    this.#recording.write({ type: 'disturbed', what: 'power cut', askedMs: startMs, losesFromMs });
    this.#judge((rule) => !FINAL_RULES.includes(rule));
    this.#lastStartMs = startMs;
    for (const [name, atMs] of this.#isSync ? [] : this.#promised) {
      if (atMs >= keptUntilMs && atMs < startMs) this.#promised.delete(name);
    }
    this.#queue.isSending = true;
    await this.#auditModels();
  }

  /** Waits until all has been delivered, and checks it. */
  async finish(): Promise<Counts> {
    for (const sender of [this.#queue, ...this.#models]) sender.isSending = false;
    this.#kinds.isOver = true;
    await sleep(OUTCOME_MS);
    await this.#readQueue();
    await this.#auditModels();
    await until(() => this.#models.every(({ isDrained }) => isDrained !== false));
    for (const model of this.#models) {
      if (model.isDrained === false) this.#complain(`${model.constructor.name} misses messages`);
      await model.finish?.();
    }
    const { lost, unwanted, early } = await this.#kinds.compare(this.#runtime, this.#broker);
    const isPromised = (name: string): boolean => this.#promised.has(name);
    // A recall can be lost with the end of the log.
    const isWrong = (name: string): boolean => isPromised(name) || !name.startsWith('recalled');
    for (const name of lost.filter(isPromised)) this.#complain(`"${name}" is lost`);
    for (const name of unwanted.filter(isWrong)) this.#complain(`"${name}" was delivered`);
    for (const name of early) this.#complain(`early: ${name}`);
    this.#judge(() => true);
    const counts = this.queueCounts;
    const ofKinds = Object.values(this.#kinds.counts());
    return {
      acknowledged: ofKinds.reduce((sum, count) => sum + count, counts.acknowledged),
      changes: this.#admin.worked,
      lost: counts.lost + lost.filter(isPromised).length,
      lostAtTheEnd: counts.lostAtTheEnd + lost.filter((name) => !isPromised(name)).length,
      skipped: counts.skipped,
    };
  }

  async #readQueue(): Promise<void> {
    this.#stored = new Set(await inTime(this.#queue.list(this.#auditor)));
  }

  /** When it was sent. All that was acknowledged before is earlier in the log, so it must be there too. */
  #findNewestSurvivorMs(): number {
    const isSurvivor = (it: Event): boolean => it.type === 'send' && this.#stored.has(it.id);
    return this.#recording.events.findLast(isSurvivor)?.atMs ?? 0;
  }

  #judge(isDue: (rule: Rule) => boolean): void {
    const violations = check(this.#recording.events).filter(({ rule }) => isDue(rule));
    for (const line of describeViolations(violations)) this.#complain(line);
  }

  async #auditModels(): Promise<void> {
    for (const model of this.#models) await inTime(model.audit?.(this.#auditor));
  }

  #connect(Client = GroupClient): GroupClient {
    return new Client(this.#runtime, () => [this.#broker]);
  }
}

/** Takes a message for acknowledged only when the broker says that its log is flushed beyond it. */
class FlushAwaitingClient extends GroupClient {
  override async send(topic: string, body: string, properties = ''): Promise<number | undefined> {
    const offset = await super.send(topic, body, properties);
    // Probes only ask whether the broker serves.
    if (offset === undefined || topic === 'probes') return offset;
    for (let end: number | undefined; ; await sleep(10)) {
      const answer = await this.attempt('GET_BROKER_RUNTIME_INFO', {});
      if (answer === undefined) return undefined;
      const { table } = JSON.parse(answer.body.toString()) as { table: Record<string, string> };
      const appended = Number(table['commitLogMaxOffset']);
      end ??= appended;
      if (appended - bytesAtMost(table['remainHowManyDataToFlush'] ?? '') >= end) return offset;
    }
  }
}

/** Reads a rounded size such as `1.5 KiB`. */
function bytesAtMost(size: string): number {
  const [number, unit = ''] = size.split(' ');
  const power = ['B', 'KiB', 'MiB'].indexOf(unit);
  if (power < 0) throw new Error(`Cannot read the size "${size}"`);
  return power === 0 ? Number(number) : (Number(number) + 0.1) * 1024 ** power;
}

async function until(isMet: () => boolean): Promise<boolean> {
  const deadline = performance.now() + WAIT_MS_MAX;
  while (!isMet() && performance.now() < deadline) await sleep(50);
  return isMet();
}

/** The models repeat their requests for ever. */
function inTime<T>(work: T): Promise<Awaited<T>> {
  const late = sleep(WAIT_MS_MAX, undefined, { ref: false }).then(() => {
    throw new Error(`The broker has not served its clients for ${WAIT_MS_MAX / 1000} s`);
  });
  return Promise.race([work, late]);
}
