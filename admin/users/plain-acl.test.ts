import { expect, test } from 'vitest';
import { findRule, needOf, rulesOf } from '../../network/access/mod.ts';
import { usersOfPlainAcl } from './plain-acl.ts';

const PERMISSIONS = ['DENY', 'PUB', 'SUB', 'PUB|SUB', 'SUB|PUB', 'pub', 'ANY', ''];
const ACTIONS = ['PUB', 'SUB'];
const meant = (permission: string) => ACTIONS.filter((one) => permission.includes(one));

test.each(['Topic', 'Group'])('an account may do with a %s just what ACL 1.0 allowed', (type) => {
  for (const usual of PERMISSIONS) {
    for (const own of PERMISSIONS) {
      const account = {
        accessKey: 'shop',
        secretKey: 'secret',
        [`default${type}Perm`]: usual,
        [`${type.toLowerCase()}Perms`]: ['a=PUB', `a = ${own}`],
      };
      const rules = rulesOf(usersOfPlainAcl({ accounts: [account] }).users[0]?.[1].policies ?? []);
      const allowed = (name: string) =>
        ACTIONS.filter((one) => findRule(rules, needOf(one, `${type}:${name}`), '')?.isAllowed);
      const found = { account, listed: allowed('a'), other: allowed('ab') };
      expect(found).toEqual({ account, listed: meant(own), other: meant(usual) });
    }
  }
});
