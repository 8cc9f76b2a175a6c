import { expect, test } from 'vitest';
import { AdminError } from '../../admin/mod.ts';
import { FakeInvocation } from '../../test/fakes/invocation.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { withConnection } from './connection.ts';

test.each([
  ['AmbiguousCluster', 'Usage', 'Facts: say --cluster a, --cluster b'],
  ['NoMaster', 'NotFound', 'Facts: `cluster list` shows which brokers are'],
  ['ResendUnconfirmed', 'Unreachable', 'Facts'],
] as const)('the error %s ends a command with %s and its advice', (code, exit, message) =>
  simulated(1, async (runtime) => {
    const cause = new AdminError(code, 'Facts', { names: ['a', 'b'] });
    const invocation = new FakeInvocation(runtime, '127.0.0.1:9876');
    const failed = withConnection(invocation, () => Promise.reject(cause));
    await expect(failed).rejects.toMatchObject({ exit, message, cause });
  }),
);
