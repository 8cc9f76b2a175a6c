import * as fc from 'fast-check';
import { beforeEach, describe, expect, test } from 'vitest';
import { keyTable } from '../../../../manifest/mod.ts';
import { flag, integer, text } from '../../../../runtime/config/mod.ts';
import { KubeContext } from '../../../../test/fakes/operator/kube-context.ts';
import type { Settings } from '../../../admin/mod.ts';
import { type KubeObject, resources } from '../../../kube/mod.ts';
import { examplePod } from '../fixtures/facts.ts';
import { markPod, sendSettings } from './act.ts';
import {
  checkProperties,
  configCondition,
  hashSettings,
  planUnitSettings,
} from './live-settings.ts';

const live = { live: true, doc: '' };
const keys = keyTable({
  role: 'broker',
  options: {
    traceOn: flag({ fallback: true, ...live }),
    hours: integer({ fallback: 72, min: 1, max: 100, ...live }),
    name: text({ fallback: '', doc: '' }),
  },
  elsewhere: { ignored: [], refused: {} },
  check: ({ name, traceOn }) => (name === 'quiet' && traceOn ? ['quiet brokers do not trace'] : []),
});
const options = { keys, unmanaged: new Set<string>() };

const unit = (shown: Settings, facts: Partial<ReturnType<typeof examplePod>> = {}) => {
  const pod = examplePod('it-0', facts);
  return { name: 'it-0', pod, address: '10.0.0.1:1', shown, role: pod.roleLabel };
};

describe('the settings sent to a process', () => {
  test('are those that differ from the wanted ones, and none that the process does not report', async () => {
    const anySettings = fc.record(
      { traceOn: fc.constantFrom('true', 'false'), hours: fc.nat(99).map((n) => `${n + 1}`) },
      { requiredKeys: [] },
    );
    await fc.assert(
      fc.property(anySettings, anySettings, (properties, shown: Settings) => {
        const wanted = keys.liveSettings(properties);
        const [told] = planUnitSettings(unit(shown), properties, options).actions;
        const changes = told?.kind === 'SendSettings' ? told.changes : {};
        expect({ ...shown, ...changes }).toEqual(
          Object.fromEntries(Object.keys(shown).map((key) => [key, wanted[key]])),
        );
        expect(Object.keys(changes).every((key) => shown[key] !== wanted[key])).toBe(true);
      }),
    );
  });

  test('are only those of its file if it runs another version, whose defaults may differ', () => {
    const shown = { traceOn: 'false', hours: '1' };
    const { actions } = planUnitSettings(
      unit(shown),
      { hours: '5' },
      { ...options, isOtherVersion: true },
    );
    expect(actions.map((one) => one.kind === 'SendSettings' && one.changes)).toEqual([
      { hours: '5' },
    ]);
  });

  test('are noted on its pod once all are in effect; a later difference is a repair', () => {
    const properties = { hours: '5' };
    const hash = hashSettings(properties, options);
    expect(planUnitSettings(unit({ hours: '5' }), properties, options)).toEqual({
      hash,
      actions: [
        {
          kind: 'MarkPod',
          pod: 'it-0-0',
          uid: 'uid-of-it-0-0',
          role: 'master',
          configApplied: hash,
        },
      ],
    });
    const marked = { configApplied: hash };
    expect(planUnitSettings(unit({ hours: '5' }, marked), properties, options).actions).toEqual([]);
    expect(
      planUnitSettings(unit({ hours: '6' }, marked), properties, options).actions,
    ).toMatchObject([{ kind: 'SendSettings', isRepair: true }]);
  });

  test('leave out keys that somebody else manages', () => {
    const unmanaged = new Set(['hours']);
    const { actions } = planUnitSettings(unit({ hours: '6' }), { hours: '5' }, { keys, unmanaged });
    expect(actions.map(({ kind }) => kind)).toEqual(['MarkPod']);
  });
});

describe('sending settings to a process', () => {
  let kube: KubeContext;
  let owner: KubeObject;
  let shown: Record<string, string>;
  beforeEach(() => {
    kube = new KubeContext();
    owner = kube.put({ apiVersion: 'v1', kind: 'BrokerSet', metadata: { name: 'it' } } as never);
    shown = { hours: '72', traceOn: 'true' };
  });
  const process = (refusedKey?: string) => ({
    show: () => Promise.resolve(shown),
    update: (changes: Settings) => {
      if (refusedKey !== undefined && refusedKey in changes) {
        return Promise.resolve({ refused: 'no' });
      }
      Object.assign(shown, changes);
      return Promise.resolve('done' as const);
    },
  });
  const told = {
    kind: 'SendSettings',
    unit: 'it-0',
    address: '',
    changes: { hours: '5', traceOn: 'false' },
    isRepair: false,
  } as const;

  test('is reported when the process confirms them', async () => {
    expect(await sendSettings(kube.context, owner, told, process())).toEqual(new Map());
    expect(kube.events).toEqual(['ConfigApplied: it-0 was told hours=5, traceOn=false']);
    await sendSettings(kube.context, owner, { ...told, isRepair: true }, process());
    expect(kube.events[1]).toContain('ConfigRepaired');
  });

  test('still applies the others when one value is refused', async () => {
    const refused = await sendSettings(kube.context, owner, told, process('hours'));
    expect(refused).toEqual(new Map([['hours', 'no']]));
    expect(shown).toEqual({ hours: '72', traceOn: 'false' });
    expect(kube.events).toEqual([
      'ConfigApplied: it-0 was told traceOn=false',
      'ConfigRefused: it-0 refuses hours: no',
    ]);
  });

  test('is not reported when the process does not answer', async () => {
    const silent = {
      show: () => Promise.resolve(undefined),
      update: () => Promise.resolve(undefined),
    };
    expect(await sendSettings(kube.context, owner, told, silent)).toEqual(new Map());
    expect(kube.events).toEqual([]);
  });

  test('is noted only on the pod that was observed', async () => {
    const pod = kube.put({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'it-0-0' } });
    const { uid } = pod.metadata;
    const mark = { kind: 'MarkPod', pod: 'it-0-0', role: 'master', configApplied: 'h' } as const;
    await markPod(kube.context, owner, { ...mark, uid });
    expect(kube.find(resources.pods, 'it-0-0')?.metadata).toMatchObject({
      labels: { 'gantrymq.io/role': 'master' },
      annotations: { 'gantrymq.io/config-applied': 'h' },
    });
    await expect(markPod(kube.context, owner, { ...mark, uid: 'x' })).rejects.toThrow('another');
  });
});

describe('a file', () => {
  test('never has a value that its role would refuse; the last valid value of the key stays', () => {
    const judged = checkProperties({ hours: 'few', traceOn: 'false' }, { hours: '5' }, keys);
    expect(judged.properties).toEqual({ hours: '5', traceOn: 'false' });
    expect([...judged.refused.keys()]).toEqual(['hours']);
    expect(checkProperties({ hours: 'few' }, undefined, keys).properties).toEqual({});
  });

  const bad = { name: 'quiet', traceOn: 'true' };

  test('stays if a new combination is refused', () => {
    expect(checkProperties(bad, { hours: '5' }, keys)).toEqual({
      properties: { hours: '5' },
      refused: new Map([['', 'quiet brokers do not trace']]),
    });
  });

  test('that only an earlier version accepts follows the spec, and its process gets settings', () => {
    const wanted = { ...bad, hours: '5' };
    for (const current of [bad, undefined]) {
      expect(checkProperties(wanted, current, keys)).toEqual({
        properties: wanted,
        refused: new Map(),
        whyUnstartable: 'quiet brokers do not trace',
      });
    }
    const { actions } = planUnitSettings(unit({ hours: '72' }), wanted, options);
    expect(actions[0]).toMatchObject({ changes: { hours: '5' } });
  });
});

test('refused keys are reported before pending restarts, and unknown settings before those being applied', () => {
  const nothing = { refused: [], outdated: [], silent: [], missing: [] };
  const reasonOf = (findings: Partial<typeof nothing>) =>
    configCondition({ ...nothing, ...findings } as never).reason;
  const all = { refused: ['a'], outdated: ['a'], silent: ['a'], missing: ['a'] } as never;
  expect(reasonOf(all)).toBe('Refused');
  expect(reasonOf({ ...(all as object), refused: [] })).toBe('WaitingForRestart');
  expect(reasonOf({ silent: ['a'], missing: ['a'] } as never)).toBe('Unknown');
  expect(reasonOf({ missing: ['a'] } as never)).toBe('Applying');
  expect(reasonOf({})).toBe('Applied');
});
