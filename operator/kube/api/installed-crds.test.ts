import { expect, test } from 'vitest';
import { type Log, type Runtime, sleep } from '../../../runtime/mod.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { ApiServer } from './api-server.ts';
import { InstalledCrds } from './installed-crds.ts';

const KIND = {
  'x-kubernetes-group-version-kind': [
    { group: 'gantrymq.io', kind: 'ConsumerGroup', version: 'v1alpha1' },
  ],
};

/** A CRD without any fields. */
const OLD = { components: { schemas: { any: { ...KIND, properties: { spec: {}, status: {} } } } } };
/** The schemas from another API server. */
const OTHER = { components: { schemas: {} } };

/** An API server whose schemas can be changed. */
function watching(runtime: Runtime) {
  const lines: string[] = [];
  const log: Log = {
    info: (sentence) => void lines.push(sentence),
    warn: (sentence) => void lines.push(sentence),
    error: (sentence) => void lines.push(sentence),
    with: () => log,
  };
  const served = { document: OLD as object, hash: 'A', status: 200, mayReport: true };
  const paths: string[] = [];
  const reported: string[] = [];
  const server = new ApiServer(runtime, {
    send: async ({ path, signal }) => {
      await sleep(runtime.clock, 1, signal);
      paths.push(path);
      const document = `/openapi/v3/apis/gantrymq.io/v1alpha1?hash=${served.hash}`;
      const root = { paths: { 'apis/gantrymq.io/v1alpha1': { serverRelativeURL: document } } };
      const body = JSON.stringify(path === document ? served.document : root);
      return { status: served.status, retryAfter: undefined, body };
    },
    stream: () => Promise.reject(new Error('not asked for')),
    close: () => undefined,
  });
  const crds = new InstalledCrds({ ...runtime, log, server }, '1.2.3', (kind, message) => {
    if (served.mayReport) reported.push(`${kind}: ${message}`);
    return served.mayReport;
  });
  const end = new AbortController();
  const running = crds.run(end.signal);
  const stop = async (): Promise<void> => {
    end.abort(new Error('enough'));
    await running;
  };
  return { crds, served, paths, reported, lines, stop };
}

const message =
  /^the CRD of ConsumerGroup is older than the operator \(1\.2\.3\) and lacks spec\.\w+(?:, spec\.\w+){4} and \d+ more: apply the CRDs of its version, with `kubectl apply --server-side -f deploy\/crds\.yaml`/;

test('an outdated CRD is reported to probes, in the log, and once in an event', () =>
  simulated(1, async (runtime) => {
    const { crds, reported, lines, stop } = watching(runtime);
    await sleep(runtime.clock, 120_000);
    expect(crds.problems).toEqual([expect.stringMatching(message)]);
    expect(reported).toEqual([`ConsumerGroup: ${crds.problems[0]}`]);
    expect(lines).toEqual(['CRD older than the operator']);
    await stop();
  }));

test('the report ends within seconds after the CRD is replaced', () =>
  simulated(1, async (runtime) => {
    const { crds, served, lines, stop } = watching(runtime);
    await sleep(runtime.clock, 1_000);
    served.document = OTHER;
    served.hash = 'B';
    await sleep(runtime.clock, 7_000);
    expect(crds.problems).toEqual([]);
    expect(lines.at(-1)).toBe('CRD current again');
    await stop();
  }));

test('the document is checked once a minute and read only when it has changed', () =>
  simulated(1, async (runtime) => {
    const { served, paths, stop } = watching(runtime);
    served.document = OTHER;
    await sleep(runtime.clock, 300_000);
    expect(paths.filter((path) => path.includes('hash='))).toHaveLength(1);
    expect(paths.length).toBeGreaterThanOrEqual(5);
    expect(paths.length).toBeLessThanOrEqual(8);
    await stop();
  }));

test('a report that is not allowed yet is made later', () =>
  simulated(1, async (runtime) => {
    const { served, reported, stop } = watching(runtime);
    served.mayReport = false;
    await sleep(runtime.clock, 60_000);
    expect(reported).toEqual([]);
    served.mayReport = true;
    await sleep(runtime.clock, 7_000);
    expect(reported).toHaveLength(1);
    await stop();
  }));

test('without permission to read the document, nothing is reported', () =>
  simulated(1, async (runtime) => {
    const { crds, served, lines, stop } = watching(runtime);
    served.status = 403;
    await sleep(runtime.clock, 120_000);
    expect(crds.problems).toEqual([]);
    expect(lines).toEqual([]);
    await stop();
  }));
