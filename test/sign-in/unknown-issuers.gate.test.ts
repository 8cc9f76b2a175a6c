import { expect, test } from 'vitest';
import { ADMIN } from '../cluster/spec.ts';
import { FakeInvocation } from '../fakes/invocation.ts';
import { runCommand } from '../fakes/operation-commands.ts';
import { NAME_SERVER } from '../simulation/clusters/specs.ts';
import { TOKENS, World } from './world.ts';

test('each command that sets a token subject warns of the groups that lack its issuer', () =>
  World.run([], TOKENS, async ({ cluster }) => {
    await cluster.startGroup('other');
    const unset = 'Warning: other cannot check its tokens: tokenIssuersPath is not set';
    const unknown =
      'Warning: group cannot check its tokens: there is no issuer "system" (known: corp)';
    for (const command of ['user create', 'user update']) {
      for (const [user, tokenSubject, warnings] of [
        ['a', '', []],
        ['b', 'corp:b', [unset]],
        ['c', 'system:serviceaccount:team:c', [unknown, unset]],
      ] as const) {
        const at = new FakeInvocation(cluster.runtimeOf(ADMIN), NAME_SERVER);
        await runCommand(at, command, { user, tokenSubject });
        expect(at.noted.filter((one) => one.startsWith('Warning')).sort()).toEqual(warnings);
      }
    }
  }));
