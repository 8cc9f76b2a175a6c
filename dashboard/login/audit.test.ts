import { chmodSync, statSync } from 'node:fs';
import { expect, test } from 'vitest';
import { nodeDisk } from '../../runtime/node/mod.ts';
import { simulated } from '../../simulation/mod.ts';
import { Scratch } from '../../test/processes/scratch.ts';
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
