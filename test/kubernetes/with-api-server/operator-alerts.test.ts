/**
 * Each alert about the operator fires in the situation that it is for, and in ordinary operation
 * none does. The part of the operator that runs reconcilers works in simulated time here, with an API
 * server that a test can tell how to answer.
 */
import { expect, test } from 'vitest';
import type { ClusterAccess } from '../../../operator/admin/mod.ts';
import {
  type ApiRequest,
  type ApiResponse,
  ApiServer,
  type Context,
  KubeError,
  type Outcome,
  operatorMeter,
  type Reconciler,
  Reconcilers,
  resources,
  type Transport,
  timeCalls,
} from '../../../operator/kube/mod.ts';
import { MetricsRegistry } from '../../../runtime/metrics/mod.ts';
import { type Clock, sleep } from '../../../runtime/mod.ts';
import { metricsPageOf } from '../../fakes/metrics-page.ts';
import { Simulation } from '../../simulation/mod.ts';
import { blockedOperator } from '../alerts/process-situations.ts';
import { Recording } from '../alerts/recording.ts';
import { firedIn, operatorAlertNames } from '../alerts/verdict.ts';

const { topics } = resources;
const TARGET = {
  namespace: 'mq',
  job: 'mq/gantry-operator',
  component: 'operator',
  pod: 'operator-1',
};

const LEASE = { namespace: 'mq', name: 'gantry-operator', identity: 'operator-1' };

interface Ways {
  /** Whether it waits for a lease; without one it leads. */
  readonly needsLease?: boolean;
  /** How many Topics there are. */
  readonly objects?: number;
  /** Their status. */
  readonly status?: object;
  readonly reconcile?: (context: Context) => Promise<Outcome>;
  /** An answer other than the usual one; undefined for the usual one. */
  readonly answer?: (request: ApiRequest) => Promise<ApiResponse | undefined>;
}

class SimulatedOperator {
  readonly recording = new Recording();
  readonly simulation = new Simulation(1, { eventsATurn: 64 });
  readonly host = this.simulation.host('operator');
  readonly clock: Clock;
  readonly #registry = new MetricsRegistry();

  constructor(ways: Ways = {}) {
    const runtime = this.host.boot();
    const { clock } = runtime;
    this.clock = clock;
    const reconciler: Reconciler = {
      name: 'topic',
      resource: topics,
      owns: [],
      reconcile: (_object, context) => ways.reconcile?.(context) ?? Promise.resolve({}),
    };
    const meter = operatorMeter(this.#registry);
    const transport: Transport = {
      send: async (request) => {
        await sleep(clock, 1, request.signal);
        return (await ways.answer?.(request)) ?? usual(request, ways);
      },
      stream: async (request) => {
        const other = await ways.answer?.(request);
        if (other === undefined) await sleep(clock, 240_000, request.signal);
        return other ?? { status: 200, retryAfter: undefined, body: '' };
      },
      close: () => undefined,
    };
    const options = {
      reconcilers: [reconciler],
      namespaces: [],
      watched: [topics, resources.rocketMQClusters, resources.brokerSets],
      selector: () => true,
      concurrency: 2,
      lease: ways.needsLease === true ? LEASE : undefined,
      identity: 'operator-1',
      // No reconciler here asks a broker.
      access: {} as ClusterAccess,
      version: '0.0.0',
    };
    new Reconcilers(
      runtime,
      new ApiServer(runtime, transport, timeCalls(meter)),
      options,
      meter,
    ).start();
  }

  async pass(minutes: number): Promise<Recording> {
    for (let minute = 0; minute < minutes; minute++) {
      await this.simulation.run(60_000);
      const page = this.host.isRunning ? metricsPageOf(this.#registry) : undefined;
      this.recording.scrape([{ labels: TARGET, page }]);
    }
    return this.recording;
  }
}

/** It has some objects of each kind, and takes everything that is written. */
function usual({ method, path }: ApiRequest, { objects = 1, status }: Ways): ApiResponse {
  if (method !== 'GET' || !new URL(path, 'http://x').searchParams.has('limit')) {
    return response(topic('t0', status));
  }
  const items = Array.from({ length: objects }, (_, index) => topic(`t${index}`, status));
  return response({ metadata: { resourceVersion: '1' }, items });
}

function response(value: object, status = 200): ApiResponse {
  return { status, retryAfter: undefined, body: JSON.stringify(value) };
}

function topic(name: string, status: object | undefined) {
  const metadata = {
    name,
    namespace: 'ns',
    uid: name,
    resourceVersion: '1',
    creationTimestamp: '',
  };
  return { apiVersion: topics.apiVersion, kind: topics.kind, metadata, status };
}

/** It has little to do. */
async function ordinaryOperator(): Promise<Recording> {
  return new SimulatedOperator({
    objects: 60,
    status: {
      tls: { expiresAt: '2100-01-01T00:00:00Z' },
      conditions: [
        { type: 'NeedsAction', status: 'False', reason: 'None' },
        { type: 'MonitoringApplied', status: 'True', reason: 'Applied' },
      ],
    },
  }).pass(40);
}

const outOfOrder = { status: 500, reason: 'InternalError' };
const forbidden = response({ kind: 'Status', code: 403, reason: 'Forbidden', message: 'no' }, 403);

const operatorSituations: Readonly<Record<string, () => Promise<Recording>>> = {
  GantryOperatorDown: async () => {
    const operator = new SimulatedOperator();
    await operator.pass(5);
    operator.host.kill();
    return operator.pass(8);
  },
  GantryOperatorNotLeading: () => {
    let version = 0;
    return new SimulatedOperator({
      needsLease: true,
      answer: ({ method, path }) => {
        if (!path.includes('/leases')) return Promise.resolve(undefined);
        if (method !== 'GET') return Promise.resolve(response({ reason: 'Conflict' }, 409));
        const metadata = { name: 'gantry-operator', uid: 'l', resourceVersion: String(version++) };
        const spec = { holderIdentity: 'another', leaseDurationSeconds: 15 };
        return Promise.resolve(response({ metadata, spec }));
      },
    }).pass(8);
  },
  GantryReconcileFailing: () =>
    new SimulatedOperator({
      reconcile: () => Promise.reject(new KubeError('It is out of order', outOfOrder)),
    }).pass(30),
  GantryReconcileStuck: () =>
    new SimulatedOperator({ reconcile: () => new Promise(() => undefined) }).pass(5),
  GantryClusterNeedsAction: () => {
    const held = { type: 'NeedsAction', status: 'True', reason: 'ChangeHeld' };
    return new SimulatedOperator({ status: { conditions: [held] } }).pass(20);
  },
  GantryObjectNeedsAction: () => {
    const stalled = { type: 'Stalled', status: 'True', reason: 'InvalidSpec' };
    return new SimulatedOperator({ status: { conditions: [stalled] } }).pass(20);
  },
  GantryCertificateExpiring: () =>
    new SimulatedOperator({ status: { tls: { expiresAt: '1970-01-10T00:00:00Z' } } }).pass(20),
  GantryBackupCheckFailed: () => {
    const backupCheck = { at: '2026-01-01T00:00:00Z', result: 'Damaged' };
    const status = { groupStatus: [{ name: 'main-0', backupCheck }] };
    return new SimulatedOperator({ status }).pass(35);
  },
  GantryOperatorBehind: () =>
    new SimulatedOperator({
      objects: 300,
      reconcile: async ({ clock, signal }) => {
        await sleep(clock, 60_000, signal);
        return {};
      },
    }).pass(20),
  GantryOperatorBlind: async () => {
    let isSilent = false;
    const operator = new SimulatedOperator({
      answer: async ({ path, signal }) => {
        if (isSilent && !path.includes('/leases')) {
          await sleep(operator.clock, 86_400_000, signal);
        }
        return undefined;
      },
    });
    await operator.pass(5);
    isSilent = true;
    return operator.pass(25);
  },
  GantryOperatorForbidden: () =>
    new SimulatedOperator({
      answer: ({ method }) => Promise.resolve(method === 'PATCH' ? forbidden : undefined),
      reconcile: async ({ client }) => {
        await client.patch(resources.topics, { namespace: 'ns', name: 't0' }, {});
        return {};
      },
    }).pass(30),
};

const all = { ...operatorSituations, GantryOperatorBlocked: blockedOperator };

test('every alert about the operator has its situation, and there is no other', () => {
  expect(Object.keys(all).toSorted()).toEqual(operatorAlertNames.toSorted());
});

test.each(Object.entries(all))('%s', async (alert, play) => {
  expect(await firedIn(await play())).toContain(alert);
});

test('an operator that has little to do causes no alert', async () => {
  expect(await firedIn(await ordinaryOperator())).toEqual([]);
});
