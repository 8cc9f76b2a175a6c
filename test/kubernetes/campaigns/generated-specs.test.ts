/**
 * Gives every field of every kind other values. Either the API server refuses them, or the operator
 * finishes its work, with the object ready or stalled. After the change is undone, everything must
 * be as before.
 *
 * Of the values that the schema allows, only those may be refused that a rule forbids. Otherwise
 * the test would not reach the operator.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isSearch } from '../../levels/level.ts';
import { KubeApiError, type KubeObject } from '../kube-api.ts';
import { until } from '../until.ts';
import { type Plural, World } from '../world.ts';
import { type Lane, lanes, lanesAlone } from './lanes.ts';
import { POLL_MS, sample } from './length.ts';
import { type Mutation, mutationsOf } from './mutations.ts';
import { converged } from './operations.ts';
import { NOBODY } from './samples.ts';
import { snapshot } from './snapshot.ts';

/** Number of values for each kind below the search. */
const VALID_SAMPLE = 2;
const WRONG_SAMPLE = 6;

/** Changes that Kubernetes cannot undo: a claim neither shrinks nor loses its attributes. */
const irreversible = /(?:^|\.)storage\.(?:size|volumeAttributesClassName)$/;

/** Fields that a rule lets be set and never be taken back. */
const permanent: Partial<Record<Plural, RegExp>> = {
  brokersets: /^controllers\./,
  consumergroups: /^lite\.(?!resetOnTakeover)/,
};

/** For trying again what has failed: a pattern of fields, as in `brokersets pod.env`. */
const ONLY = process.env['GANTRY_CAMPAIGN_FIELDS'];

/** Values that only rules refuse: changes of an object's identity, and contradictions. */
const forbidden: Partial<Record<Plural, RegExp>> = {
  rocketmqclusters: anyOf(
    /\.overrides\.pod\.(?:metadata\.labels|spec\.containers)$/,
    /^tls\.issuer\.(?:secretName|issuerRef\..*)$/,
    /\.storage\.(?:storageClassName|ephemeral\..*)$/,
    /\]\.groupPrefix$/,
    // These blocks need further fields, or a secured cluster.
    /^(?:auth\.issuers|dashboard\.oidc|external|site)\b/,
    /^brokerSets\[\]\.(?:backup|restore|tiering)\.(?!s3\.)/,
  ),
  nameservers:
    /^(?:tls\.mode|auth\.enabled|storage\.(?:storageClassName|ephemeral\..*)|overrides\.pod\..*)$/,
  brokersets:
    /^(?:storage\.(?:storageClassName|ephemeral\..*)|overrides\.pod\..*|tls\.mode|auth\.enabled|clusterName|groupPrefix|replicas|nameServers\.addresses|site\..*)$/,
  topics:
    /^(?:clusterRef\..*|topicName|messageType|queues\.write|compacted|liteExpirationMinutes)$/,
  consumergroups: /^(?:clusterRef\..*|groupName|lite\.resetOnTakeover)$/,
};

function anyOf(...patterns: RegExp[]): RegExp {
  return new RegExp(patterns.map(({ source }) => source).join('|'));
}

/** Minimum shares of allowed values: those that no rule refuses, and those that converge. */
const TAKEN_SHARE_MIN = 0.5;
const READY_SHARE_MIN = 0.3;

/** After this many failures the test has seen enough. */
const FAILURES_MAX = 40;

let world: World;

const nobody = createServer((socket) => socket.destroy()).unref();

beforeAll(async () => {
  await once(nobody.listen(0, '127.0.0.1'), 'listening');
  world = await World.start({ operator: { leaderElection: 'false' } });
});

afterAll(() => world[Symbol.asyncDispose]());

/**
 * `waits`: the object says what it waits for and does not change any more. A missing object may
 * still be created, or a deadline is far away.
 */
type Ending = 'refused' | 'ready' | `stalled: ${string}` | `waits: ${string}`;

/** Longer than any running work takes, and longer than the deadlines of rolls in this test. */
const WAITS_MS = 40_000;

/** Ignores claims of removed pods, because `retention` says that they are kept. */
async function snapshotLike(
  first: Record<string, unknown>,
  namespace: string,
): Promise<Record<string, unknown>> {
  const now = await snapshot({ world, namespace });
  const same = Object.entries(now).filter(([name]) => {
    return name in first || !name.startsWith('persistentvolumeclaims/');
  });
  return Object.fromEntries(same);
}

function endOf({ metadata, status }: KubeObject): Ending | undefined {
  if (status?.observedGeneration !== metadata.generation) return undefined;
  const conditions = status?.conditions as { type: string; status: string; reason: string }[];
  const is = (type: string) => conditions.find((one) => one.type === type && one.status === 'True');
  const stalled = is('Stalled');
  if (stalled !== undefined) return `stalled: ${stalled.reason}`;
  return is('Ready') && !is('Reconciling') ? 'ready' : undefined;
}

function waitsFor({ metadata, status }: KubeObject): Ending | undefined {
  if (status?.observedGeneration !== metadata.generation) return undefined;
  const conditions = status?.conditions as { type: string; status: string; reason: string }[];
  const work = conditions.find(({ type, status: is }) => type === 'Reconciling' && is === 'True');
  const ready = conditions.find(({ type, status: is }) => type === 'Ready' && is === 'False');
  const why = work ?? ready;
  return why && `waits: ${why.reason}`;
}

/** `left-out-fields.test.ts` tests what is held. Here each edit must reach the operator's work. */
async function approveIfHeld({ metadata, status }: KubeObject): Promise<void> {
  const conditions = (status?.conditions ?? []) as Record<string, unknown>[];
  const held = conditions.find(({ type }) => type === 'ChangeHeld');
  if (held?.['observedGeneration'] !== metadata.generation) return;
  await world.runAdvice(String(held?.['message']));
}

function saidBy(object: KubeObject | undefined): string {
  return JSON.stringify(object?.['status']?.conditions);
}

/** An object whose fields are changed one by one. */
class Subject {
  readonly #plural: Plural;
  readonly #name: string;
  readonly #namespace: string;

  constructor(plural: Plural, name: string, namespace: string) {
    this.#plural = plural;
    this.#name = name;
    this.#namespace = namespace;
  }

  read(): Promise<KubeObject> {
    return world.require(this.#plural, this.#name, this.#namespace);
  }

  /** Applies the spec; returns the result when the operator has finished. */
  async become(spec: object): Promise<Ending> {
    try {
      await this.#replace(spec);
    } catch (error) {
      if (error instanceof KubeApiError && [400, 422].includes(error.status)) return 'refused';
      throw error;
    }
    return this.#ending(waitsFor);
  }

  /** Applies a spec that must converge, however long it takes. */
  async goBackTo(spec: object): Promise<Ending> {
    await this.#replace(spec);
    return this.#ending(() => undefined);
  }

  async #ending(otherwise: typeof waitsFor): Promise<Ending> {
    let found: Ending | undefined;
    let last: KubeObject | undefined;
    let sameSinceMs = Date.now();
    await until(
      async () => {
        const before = saidBy(last);
        last = await this.read();
        if (saidBy(last) !== before) sameSinceMs = Date.now();
        await approveIfHeld(last);
        found = endOf(last);
        if (Date.now() - sameSinceMs > WAITS_MS) found ??= otherwise(last);
        return found !== undefined;
      },
      () => `it comes to no end: ${JSON.stringify(last?.['status'])}`,
      undefined,
      POLL_MS,
    );
    return found ?? 'ready';
  }

  async #replace(spec: object): Promise<void> {
    const where = `namespaces/${this.#namespace}/${this.#plural}/${this.#name}`;
    const { address, port } = nobody.address() as AddressInfo;
    const value: unknown = JSON.parse(
      JSON.stringify(spec).replaceAll(NOBODY, `${address}:${port}`),
    );
    const operations = [{ op: 'replace', path: '/spec', value }];
    await world.api.patch(`/apis/gantrymq.io/v1alpha1/${where}`, operations, 'json');
  }
}

/** Results of all lanes, by kind. */
const endings = new Map<string, Map<string, number>>();

function count(plural: Plural, ending: string): void {
  const all = endings.get(plural) ?? new Map<string, number>();
  all.set(ending, (all.get(ending) ?? 0) + 1);
  endings.set(plural, all);
}

function said({ field, value }: Mutation): string {
  return `${field} = ${JSON.stringify(value)}`;
}

function isPermanent(plural: Plural, { field, isValid }: Mutation): boolean {
  return isValid && permanent[plural]?.test(field) === true;
}

/** Makes a change and undoes it; throws if a result is wrong. */
async function tryOut(mutation: Mutation, ground: Ground): Promise<void> {
  const { plural, subject, before } = ground;
  const ending = await subject.become(mutation.spec);
  if (isSearch && mutation.isValid) console.log(`${plural} ${said(mutation)}: ${ending}`);
  count(plural, mutation.isValid ? ending : `wrong, ${ending}`);
  if (isPermanent(plural, mutation)) {
    const after = await subject.become(before);
    if (after !== 'refused') throw new Error(`it can be taken back, and is ${after}`);
  } else if (ending !== 'refused') {
    const after = await subject.goBackTo(before);
    if (after !== 'ready') throw new Error(`it is ${after} when ${ending} is taken back`);
    await expectSame(ground);
  }
  const mustBeRefused = !mutation.isValid || forbidden[plural]?.test(mutation.field) === true;
  if (mustBeRefused !== (ending === 'refused')) throw new Error(`it is ${ending}`);
}

async function expectSame({ namespace, first }: Ground): Promise<void> {
  await converged({ world, namespace });
  let now: Record<string, unknown> = {};
  // The garbage collector needs a moment for the objects of a Proxy that was removed.
  await until(
    async () => {
      now = await snapshotLike(first, namespace);
      return Object.keys(now).every((name) => name in first || !name.includes('-proxy'));
    },
    () => `objects of the Proxy are left among ${Object.keys(now).join(', ')}`,
    undefined,
    POLL_MS,
  );
  const names = Object.keys({ ...first, ...now }).filter((name) => {
    return !isDeepStrictEqual(first[name], now[name]);
  });
  if (names.length === 0) return;
  const differences = names.map((name) => {
    return `${name} is ${JSON.stringify(now[name])}, was ${JSON.stringify(first[name])}`;
  });
  throw new Error(`taken back, it is another one: ${differences.join('; ')}`);
}

interface Ground {
  readonly plural: Plural;
  readonly namespace: string;
  readonly subject: Subject;
  readonly before: object;
  readonly first: Record<string, unknown>;
}

let grounds = 0;

async function prepare({ plural, name, manifests }: Lane): Promise<Ground> {
  grounds++;
  const namespace = `lane-${plural}-${grounds}`;
  await world.server.kubectl(['create', 'namespace', namespace]);
  for (const manifest of manifests) {
    await world.server.kubectl(['-n', namespace, 'apply', '--server-side', '-f', '-'], manifest);
    await converged({ world, namespace });
  }
  await world.awaitReady(plural, name, namespace);
  const subject = new Subject(plural, name, namespace);
  const before = (await subject.read())['spec'] as object;
  return { plural, namespace, subject, before, first: await snapshot({ world, namespace }) };
}

async function clear({ namespace }: Ground): Promise<void> {
  await world.server.kubectl(['delete', 'namespace', namespace, '--wait=false']);
}

function chosen({ plural, part, parts }: Lane, spec: object): readonly Mutation[] {
  const all = wanted(plural, spec);
  const valid = all.filter(({ field, isValid }) => isValid && !irreversible.test(field));
  const wrong = all.filter(({ isValid }) => !isValid);
  return [...sample(valid, VALID_SAMPLE), ...sample(wrong, WRONG_SAMPLE)].filter((one, index) => {
    return index % parts === part && !takesTurns(plural, one);
  });
}

function wanted(plural: Plural, spec: object): readonly Mutation[] {
  const only = new RegExp(ONLY ?? '');
  return mutationsOf(plural, spec).filter(({ field }) => only.test(`${plural} ${field}`));
}

/** A cluster goes back to the version of the operator only while all other clusters are ready. */
function takesTurns(plural: Plural, { field, isValid }: Mutation): boolean {
  return isValid && plural === 'rocketmqclusters' && field === 'version';
}

async function failuresOf(lane: Lane, choose: typeof chosen): Promise<string[]> {
  let ground = await prepare(lane);
  const failures: string[] = [];
  for (const mutation of choose(lane, ground.before)) {
    let isSpoilt = isPermanent(lane.plural, mutation);
    try {
      await tryOut(mutation, ground);
    } catch (error) {
      const failure = `${said(mutation)}: ${(error as Error).message}`;
      failures.push(failure);
      console.log(`FAILED in ${ground.namespace}: ${failure}`);
      isSpoilt = true;
    }
    if (failures.length === FAILURES_MAX) break;
    // What one value has left behind must not fail those after it.
    if (isSpoilt) {
      await clear(ground);
      ground = await prepare(lane);
    }
  }
  await clear(ground);
  return failures;
}

const TIMEOUT_MS = isSearch ? 5_400_000 : 900_000;

describe.concurrent.each(lanes)('$plural $part', (lane) => {
  test('any field may be changed and changed back', { timeout: TIMEOUT_MS }, async () => {
    expect(await failuresOf(lane, chosen)).toEqual([]);
  });
});

describe.each(lanesAlone)('$plural with no other beside it', (lane) => {
  test('its version may be changed and changed back', { timeout: TIMEOUT_MS }, async () => {
    const versions: typeof chosen = ({ plural }, spec) =>
      wanted(plural, spec).filter((one) => takesTurns(plural, one));
    expect(await failuresOf(lane, versions)).toEqual([]);
  });
});

describe('all kinds', () => {
  test('each kind was tried', () => {
    expect(new Set(endings.keys())).toEqual(new Set(lanes.map(({ plural }) => plural)));
  });

  // A sample has too few values for a share to mean anything.
  const kinds = isSearch ? [...new Set(lanes.map(({ plural }) => plural))] : [];

  test.each(kinds)('%s: most of what the schema allows is accepted and converges', (plural) => {
    const all = endings.get(plural) ?? new Map<string, number>();
    console.log(plural, Object.fromEntries(all));
    const [ready, refused] = [all.get('ready') ?? 0, all.get('refused') ?? 0];
    const wrong = all.get('wrong, refused') ?? 0;
    const valid = [...all.values()].reduce((sum, one) => sum + one, 0) - wrong;
    expect((valid - refused) / valid).toBeGreaterThanOrEqual(TAKEN_SHARE_MIN);
    expect(ready / valid).toBeGreaterThanOrEqual(READY_SHARE_MIN);
  });
});
