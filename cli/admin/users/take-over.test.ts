import { expect, test } from 'vitest';
import { usersInFile } from './take-over.ts';

const ACCOUNT = 'accounts:\n- accessKey: shop\n  secretKey: 12345678\n';
const read = (text: string | Buffer) => usersInFile('acl.yml', Buffer.from(text));
const withPassword = (text: string) => ACCOUNT.replace('12345678', text);

test.each([
  ['a byte-order mark and CRLF', `\uFEFF${ACCOUNT.replaceAll('\n', '\r\n')}`],
  ['CR alone', ACCOUNT.replaceAll('\n', '\r')],
  ['UTF-16', Buffer.from(`\uFEFF${ACCOUNT}`, 'utf16le')],
  ['a comment in GBK', Buffer.from(`# \xd5\xcb\xbb\xa7\n${ACCOUNT}`, 'latin1')],
  ['empty values', `globalWhiteRemoteAddresses:\n${ACCOUNT}  admin:\n  topicPerms:\n  -\n-\n`],
  ['what mqadmin adds', `${ACCOUNT}  whiteRemoteAddress: null\ndataVersion:\n- counter: 1\n`],
  ['a merged mapping', 'accounts:\n- <<: {accessKey: shop}\n  secretKey: "12345678"\n'],
])('a file with %s is read like a plain one', (_name, text) => {
  const user = { password: '12345678', userType: 'Normal', userStatus: 'enable', policies: [] };
  expect(read(text)).toEqual({ users: [['shop', user]], remarks: [] });
});

test.each([
  ['123456789012345678901234567890', 0],
  ['01234567', 1],
  ['1234.50', 1],
  ['2024-01-01', 1],
  ['yes', 0],
])('the password %s stays as it is written', (password, remarkCount) => {
  const { users, remarks } = read(withPassword(password));
  expect([users[0]?.[1].password, remarks.length]).toEqual([password, remarkCount]);
});

test.each([
  [`${ACCOUNT}globalWhiteRemoteAddresses: [10.1.*.*]`, '"10.1.*.*" is left out'],
  [`${ACCOUNT}  whiteRemoteAddress: 10.0.0.1-9`, 'whiteRemoteAddress: "10.0.0.1-9" is left out'],
  [`${ACCOUNT}  topicPerms: [order*=PUB]`, 'order* is left out'],
  [`${ACCOUNT}  topicPerms: ["%RETRY%g=DENY"]`, 'the rule of its group decides'],
  [`${ACCOUNT}  topicPerm: [a=DENY]`, 'Account shop: key 3 is left out: expected one of'],
  [`${ACCOUNT}  defaultTopicPerm: PUB,SUB`, '"PUB,SUB" for defaultTopicPerm counts as DENY'],
  [`${ACCOUNT}  admin: true\n  topicPerms: [a=DENY]`, 'it becomes a Super user'],
  [withPassword('null'), 'Account shop: left out'],
  [withPassword(''), 'Account shop: left out'],
])('what is not carried over is named and allows nothing: %j', (text, remark) => {
  const { users, remarks } = read(text);
  expect(remarks).toEqual([expect.stringContaining(remark)]);
  expect(JSON.stringify(users)).not.toContain('Allow');
});

test.each([
  [`${ACCOUNT}  topicPerms:\n  - a: DENY`, 'entry 1 in topicPerms of account shop'],
  [`${ACCOUNT}  topicPerms: a=DENY`, 'expected a list'],
  [`${ACCOUNT}  admin: maybe`, 'expected true or false'],
  [`${ACCOUNT}  secretKey: hidden`, 'line 4 (duplicate key)'],
  [withPassword('*hidden'), 'line 3 (a value that begins with * needs quotes)'],
  [withPassword('!hidden'), 'line 3'],
  [withPassword('@hidden'), 'line 3'],
  [withPassword('[hidden]'), 'secretKey of account shop'],
  [Buffer.from(withPassword('hidden\xe4'), 'latin1'), 'line 3 (this is not text in UTF-8'],
  [Buffer.from(withPassword('hidden'), 'utf16le'), 'line 1 (this is not text in UTF-8'],
  [Buffer.from('{"users":{"a":{"password":"hidden\xe4"}}}', 'latin1'), 'a file in UTF-8'],
  ['{"users":{"a":{"password":"hidden', 'as `user export` has written it'],
  ['hidden', 'Cannot use the file'],
])('an error names the place, but no password: %#', (text, place) => {
  expect(() => read(text)).toThrow(place);
  expect(() => read(text)).not.toThrow('hidden');
});

test.each([
  'accounts: [{ accessKey: shop, secretKey: not,hidden }]',
  'accounts: [{ accessKey: shop secretKey:hidden }]',
  `${ACCOUNT}  defaultTopicPerm: PUB\n    secretKey:hidden`,
  'globalWhiteRemoteAddresses:\n- accessKey: shop\n  secretKey: hidden',
])('a remark about a typing mistake has no password: %#', (text) => {
  expect(read(text).remarks).toEqual([expect.not.stringContaining('hidden')]);
});
