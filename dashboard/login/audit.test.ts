import { chmodSync, statSync } from 'node:fs';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../runtime/node/mod.ts';
import { Scratch } from '../../test/processes/scratch.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { Audit } from './audit.ts';

test('others cannot read the audit file, also if an earlier version has made it', () =>
  simulated(1, async (runtime) => {
    using scratch = new Scratch();
    const path = `${scratch.path}/audit.jsonl`;
    const modeAfterStart = () => {
      const audit = new Audit({ ...runtime, disk: nodeDisk }, path);
      audit.record({ person: 'ann', client: '', action: 'login', result: 'done', details: {} });
      return statSync(path).mode & 0o777;
    };
    expect(modeAfterStart() & ~0o640).toBe(0);
    chmodSync(path, 0o644);
    expect(modeAfterStart()).toBe(0o640);
  }));

test('many reads are summed up without a loss, and push no change off the page', () =>
  simulated(1, async (runtime) => {
    const audit = new Audit(runtime, '');
    const event = { person: 'ann', client: '', result: 'done', details: {} } as const;
    const read = (person: string, topic: string, offset: number) => {
      const ranges = new Map([['a:0', [offset, offset] as const]]);
      audit.record({ ...event, person, action: 'download-body', read: { topic, ranges } });
    };
    audit.record({ ...event, action: 'delete-topic' });
    for (let at = 0; at < 1000; at++) read('ann', at === 500 ? 'salaries' : 'orders', at);
    audit.flush();
    expect(audit.recent).toHaveLength(22);
    expect(audit.recent[0]?.details).toMatch(/orders.*979.*a:0: 20-999.*salaries.*a:0: 500/);
    for (let at = 0; at < 1100; at++) read(`person-${at}`, 'orders', 0);
    expect(audit.recent.at(-1)?.action).toBe('delete-topic');
  }));
