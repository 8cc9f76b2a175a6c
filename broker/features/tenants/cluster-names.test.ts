import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Tenants } from '../../security/tenants/tenants.ts';
import { Accounts } from './accounts.ts';
import { ClusterNames } from './cluster-names.ts';

function newGroup() {
  const tenants = new Tenants(() => undefined);
  tenants.put('t', { settings: { limits: new Map(), prefixes: ['t'], weight: 1 } }, 1);
  const accounts = new Accounts({
    config: { authenticationEnabled: true },
    users: { tenants, stored: new Map() },
    noteRefusal: () => undefined,
  });
  return { accounts, names: new ClusterNames(accounts), model: Array<number>(1500).fill(0) };
}

test('each name counts with its highest amount, however changes and pages are interleaved', async () => {
  const step = fc.record({
    isHere: fc.boolean(),
    keys: fc.nat(1500),
    amount: fc.nat(2),
    pages: fc.nat(2),
  });
  const property = fc.property(fc.array(step, { minLength: 8 }), (steps) => {
    const [here, there] = [newGroup(), newGroup()];
    let position = 0;
    const read = (pages: number): void => {
      for (let page = 0; page < pages; page++) {
        const changes = there.names.changesFrom(position);
        here.names.take('there', changes);
        position = changes.position;
      }
    };
    for (const { isHere, keys, amount, pages } of steps) {
      const { model, names } = isHere ? here : there;
      model.fill(amount, 0, keys);
      for (let key = 0; key < keys; key++) names.set(`queues t${key}`, amount);
      read(pages);
    }
    read(5);
    const expected = here.model.reduce(
      (sum, one, key) => sum + Math.max(one, there.model[key] ?? 0),
      0,
    );
    expect(here.accounts.all.get('t')?.queues.total).toBe(expected);
  });
  await fc.assert(property, { numRuns: 15 });
});
