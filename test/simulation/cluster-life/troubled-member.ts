/** What an application does to its consumer. Its handlers are slow before each trouble, so some run. */
import { assert } from '../../../runtime/mod.ts';
import type { Access, ConsumingClient } from '../../applications/client.ts';
import { type ReceivingPlan, startReceiving } from '../../applications/receiving.ts';
import type { Hindered } from '../../history/events.ts';
import type { TroubledProcess } from './troubles.ts';

/** So few that slow handlers make messages wait in the client. */
const FEW_HANDLERS = 3;
const WORK_MS_MAX = 2500;
const PAUSE_MS_MAX = 8000;
/** Longer than a lock is trusted and a popped message is hidden. */
const LONG_PAUSE_MS = 35_000;

export class TroubledMember implements ConsumingClient {
  readonly #process: TroubledProcess;
  readonly #access: Access;
  readonly #plan: ReceivingPlan;
  #present: { readonly name: string; readonly client: ConsumingClient } | undefined;
  #startCount = 0;
  #isSlow = false;

  private constructor(process: TroubledProcess, access: Access, plan: ReceivingPlan) {
    const { prng, runtime } = process;
    this.#process = process;
    this.#access = { ...access, runtime };
    this.#plan = {
      ...plan,
      concurrency: prng.chance(1, 2) ? FEW_HANDLERS : undefined,
      loops: prng.chance(1, 3) ? FEW_HANDLERS : undefined,
      obeysSignal: prng.chance(3, 4),
      workMs: () => (this.#isSlow ? runtime.random.below(WORK_MS_MAX) : 0),
    };
  }

  static async start(process: TroubledProcess, access: Access, plan: ReceivingPlan) {
    const member = new TroubledMember(process, access, plan);
    await member.#startClient();
    process.makeTroubles({
      replaced: () => member.#trouble('replaced', () => member.#replace()),
      paused: () => member.#trouble('paused', () => member.#pause()),
      stalled: () => member.#trouble('stalled', () => process.stall()),
    });
    return member;
  }

  async close(): Promise<void> {
    await this.#process.endTroubles();
    await this.#client.close();
  }

  get #client(): ConsumingClient {
    assert(this.#present !== undefined, 'a member that has started');
    return this.#present.client;
  }

  async #startClient(): Promise<void> {
    const process = this.#process;
    const name = `${this.#plan.member}/${this.#startCount++}`;
    const plan = { ...this.#plan, member: name };
    const client = await process.insist(() => startReceiving(this.#access, plan, process.write));
    this.#present = { name, client };
  }

  async #trouble(what: Hindered['what'], body: () => Promise<void>): Promise<void> {
    const process = this.#process;
    const about = { client: this.#present?.name ?? '', group: this.#plan.group };
    this.#isSlow = true;
    await process.hinder({ ...about, what: 'overloaded' }, () =>
      process.sleep(process.prng.below(WORK_MS_MAX)),
    );
    this.#isSlow = false;
    await process.hinder({ ...about, what }, body);
    if (what === 'paused') this.#client.resume?.();
  }

  /** Two broadcasting members must not share their offsets. */
  async #replace(): Promise<void> {
    const former = this.#client;
    if (this.#plan.offsets === undefined && this.#process.prng.chance(1, 2)) {
      await this.#startClient();
      await former.close();
    } else {
      await former.close();
      await this.#startClient();
    }
  }

  #pause(): Promise<void> {
    const { prng } = this.#process;
    this.#client.pause?.();
    return this.#process.sleep(prng.chance(1, 8) ? LONG_PAUSE_MS : prng.below(PAUSE_MS_MAX));
  }
}
