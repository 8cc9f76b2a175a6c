import { expect, test } from 'vitest';
import { aclInfo, userInfo } from '../../../protocol/bodies/mod.ts';
import { type Disk, makeDurableFolder, replaceFile } from '../../../runtime/mod.ts';
import { STORE, withBroker } from '../../../test/fakes/broker-world.ts';

const username = 'shop';
const subject = 'User:shop';
const account = userInfo.encode({ password: 'secret' });

test('rules for one resource in one request are all kept, and replace the old ones', () =>
  withBroker([], async ({ ask }) => {
    const put = async (...decisions: string[]) => {
      const entries = decisions.map((decision) => ({ resource: '*', actions: ['Pub'], decision }));
      await ask(
        'AUTH_CREATE_ACL',
        { subject },
        aclInfo.encode({ subject, policies: [{ entries }] }),
      );
      const { policies } = aclInfo.decode((await ask('AUTH_GET_ACL', { subject })).body);
      return policies.flatMap((policy) => policy.entries.map(({ decision }) => decision));
    };
    await ask('AUTH_CREATE_USER', { username }, account);
    expect(await put('Deny', 'Allow')).toEqual(['Deny', 'Allow']);
    expect(await put('Allow')).toEqual(['Allow']);
  }));

test("a broker says how to take RocketMQ's users over, until it has users", () => {
  const prepare = (disk: Disk): void => {
    makeDurableFolder(disk, `${STORE}/config/users`);
    replaceFile(disk, `${STORE}/config/users/CURRENT`, 'MANIFEST-000005\n');
  };
  return withBroker(
    [],
    async ({ ask, restart, simulation }) => {
      const hints = () => JSON.stringify(simulation.history.lines).match(/admin user export/g);
      expect(hints()).toHaveLength(1);
      await ask('AUTH_CREATE_USER', { username }, account);
      await restart();
      expect(hints()).toHaveLength(1);
    },
    1,
    prepare,
  );
});

test('a damaged file of users is reported without its passwords', () => {
  const prepare = (disk: Disk): void => {
    makeDurableFolder(disk, `${STORE}/config`);
    replaceFile(disk, `${STORE}/config/gantry-users.json`, '{"users":{"a":{"password":"SECRET');
    replaceFile(disk, `${STORE}/config/gantry-users.json.bak`, '{"users":{}}');
  };
  const check: Parameters<typeof withBroker>[1] = ({ simulation }) => {
    const log = JSON.stringify(simulation.history.lines);
    expect(log).toMatch(/^(?!.*SECRET).*expected a table of users/);
    return Promise.resolve();
  };
  return withBroker([], check, 1, prepare);
});
