/** Backups and restores of a cluster that has users, and no key but that of its passwords. */
import { scryptSync } from 'node:crypto';
import { expect, test } from 'vitest';
import { type Outgoing, RemotingClient, signing } from '../../../network/remoting/mod.ts';
import { brokerRequests, type Credentials, responseCodes } from '../../../protocol/mod.ts';
import { BACKED_UP, BackupWorld } from '../../../test/s3/backup-world.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';
import type { Host } from '../../../test/simulation/mod.ts';
import { ENCRYPTING, filesWith, idOf, KEY_PATH, keyLine } from '../../../test/stores/keys.ts';
import { Key } from '../../security/keys/key.ts';
import { keyIdsOfStore } from './back-up.ts';

const [ONE, TWO] = [keyLine(1), keyLine(2)];
const PASSWORD = 'password-of-shop';
const SHOP = { accessKey: 'shop', secretKey: PASSWORD };
const SERVERS = { accessKey: 'servers', secretKey: 'of-servers' };
const FOLDER = '/secret/servers';
/** The world does not sign its requests, so it needs a whitelist. */
const UNSIGNED = [
  brokerRequests.GET_BROKER_RUNTIME_INFO,
  brokerRequests.PULL_MESSAGE,
  brokerRequests.SEND_MESSAGE,
  brokerRequests.SEND_MESSAGE_V2,
  brokerRequests.UPDATE_BROKER_CONFIG,
].map(({ code }) => code);
const CHECKING = [
  'authenticationEnabled=true',
  `authenticationWhitelist=${UNSIGNED.join()}`,
  `authorizationWhitelist=${UNSIGNED.join()}`,
];
const SECURED = [...CHECKING, `serverUserPath=${FOLDER}`];

function inline(secretKey: string, otherSecretKey?: string): string[] {
  const user = JSON.stringify({ ...SERVERS, secretKey, otherSecretKey });
  return [...CHECKING, `innerClientAuthenticationCredentials=${user}`];
}

async function start(firstKeys: string | undefined, settings = SECURED) {
  const world = new BackupWorld();
  const { simulation } = world;
  for (const controller of world.controllers) controller.kill();
  const mount = (...lines: string[]) => {
    simulation.mounted.set(`${FOLDER}/passwordKeys`, () => lines.join('\n'));
    return simulation.run(2500);
  };
  simulation.mounted.set(`${FOLDER}/username`, () => SERVERS.accessKey);
  simulation.mounted.set(`${FOLDER}/password`, () => SERVERS.secretKey);
  if (firstKeys !== undefined) await mount(firstKeys);
  const host = await world.startAlone([...BACKED_UP, ...settings]);
  const runtime = world.newHost().boot();
  const succeeds = async (who: Credentials, { name }: Host, request: Outgoing) => {
    const answer = new RemotingClient(signing(runtime, who)).call(`${name}:10911`, request);
    return (await simulation.settle(answer)).code === responseCodes.SUCCESS;
  };
  const setPassword = async (at: Host, { code }: { readonly code: number }) => {
    const body = Buffer.from(JSON.stringify({ password: PASSWORD, userType: 'Super' }));
    expect(await succeeds(SERVERS, at, { code, fields: { username: 'shop' }, body })).toBe(true);
  };
  const admitsShop = (at: Host) =>
    succeeds(SHOP, at, { code: brokerRequests.GET_BROKER_CONFIG.code });
  await setPassword(host, brokerRequests.AUTH_CREATE_USER);
  await world.send(host, 'order');
  await world.backUp(host);
  const restore = (...more: string[]) => world.startAlone([...world.restoring(), ...more]);
  return { world, host, mount, admitsShop, restore, setPassword };
}

test.each([
  ['a key file', ONE, SECURED],
  ['only a folder', undefined, SECURED],
  ['only an option', undefined, inline(SERVERS.secretKey)],
])(
  'with %s for the servers, neither bucket nor store has a password, and a restore has it',
  async (_, keys, settings) => {
    const { world, host, admitsShop, restore } = await start(keys, settings);
    const objects = [...world.bucket.objects.values()];
    expect(objects.some(({ bytes }) => bytes.includes('shop'))).toBe(true);
    expect(objects.some(({ bytes }) => bytes.includes(PASSWORD))).toBe(false);
    expect(filesWith(PASSWORD, host)).toEqual([]);
    expect(objects.some(({ bytes }) => bytes.includes(SERVERS.secretKey))).toBe(false);
    expect(await admitsShop(await restore(...settings))).toBe(true);
    host.kill();
    expect(keyIdsOfStore(host.boot().disk, STORE)).toEqual([]);
  },
);

test('the key of stored passwords is the one that the guide derives', async () => {
  const { host } = await start(undefined);
  const { id } = new Key(scryptSync(SERVERS.secretKey, 'gantry passwords', 32));
  expect(filesWith(`~~~encrypted:${id}:`, host)).not.toEqual([]);
});

test('a former password of the servers opens older backups, and is not needed after a change', async () => {
  const { world, host, admitsShop, restore } = await start(undefined, inline(SERVERS.secretKey));
  const locked = await restore(...inline('new'));
  expect(await admitsShop(locked)).toBe(false);
  expect(await admitsShop(await restore(...inline('new', SERVERS.secretKey)))).toBe(true);
  expect((await world.infoOf(locked)).get('encryptionProblemReason')).toContain('otherSecretKey');
  for (const settings of [inline('new', SERVERS.secretKey), inline('new')]) {
    host.kill();
    await world.startAlone([...BACKED_UP, ...settings], host);
    await world.simulation.run(5000);
    expect(await admitsShop(host)).toBe(true);
  }
  await world.backUp(host);
  expect(await admitsShop(await restore(...inline('new')))).toBe(true);
  expect(filesWith(PASSWORD, host)).toEqual([]);
});

async function overwritePassword() {
  const started = await start(undefined);
  const { world, host } = started;
  const write = (password: string, otherPassword = '') => {
    world.simulation.mounted.set(`${FOLDER}/password`, () => password);
    world.simulation.mounted.set(`${FOLDER}/otherPassword`, () => otherPassword);
    return world.simulation.run(10_000);
  };
  const admitsAfterRestart = async () => {
    host.kill();
    return started.admitsShop(await world.startAlone(SECURED, host));
  };
  await write('new');
  return { ...started, write, admitsAfterRestart };
}

test('the kept password of the servers opens the passwords after an accident', async () => {
  const { world, host, admitsShop, write, admitsAfterRestart } = await overwritePassword();
  expect(await admitsShop(host)).toBe(true);
  expect((await world.infoOf(host)).get('encryptionProblem')).toBe('keyOverwritten');
  host.kill();
  await write(SERVERS.secretKey);
  expect(await admitsAfterRestart()).toBe(true);
});

test.each(['running', 'restarted'])(
  'the former password as the other one completes a change in one step at a %s broker',
  async (state) => {
    const { world, host, write, admitsAfterRestart } = await overwritePassword();
    if (state === 'restarted') await admitsAfterRestart();
    await write('new', SERVERS.secretKey);
    await write('new');
    expect((await world.infoOf(host)).has('encryptionProblem')).toBe(false);
    expect(await admitsAfterRestart()).toBe(true);
  },
);

test('a password that is set during the accident follows the servers back', async () => {
  const { world, host, write, admitsAfterRestart } = await overwritePassword();
  const client = new RemotingClient(signing(world.newHost().boot(), SHOP));
  const body = Buffer.from('{"otherPassword":"of-the-accident"}');
  const { code } = brokerRequests.AUTH_UPDATE_USER;
  const answer = client.call(`${host.name}:10911`, { code, fields: { username: 'shop' }, body });
  expect((await world.simulation.settle(answer)).code).toBe(responseCodes.SUCCESS);
  await write(SERVERS.secretKey);
  expect(await admitsAfterRestart()).toBe(true);
  expect((await world.infoOf(host)).has('encryptionProblem')).toBe(false);
});

test('plain passwords stay for ten minutes, in which an upgrade can go on or be undone', async () => {
  const { world, host, admitsShop } = await start('none');
  world.simulation.mounted.delete(`${FOLDER}/passwordKeys`);
  host.kill();
  await world.startAlone(SECURED, host);
  await world.simulation.run(590_000);
  expect(filesWith('~~~encrypted:', host)).toEqual([]);
  await world.simulation.run(20_000);
  expect(filesWith('~~~encrypted:', host)).not.toEqual([]);
  expect(filesWith(PASSWORD, host).filter((path) => path.includes('config/'))).toEqual([]);
  expect(await admitsShop(host)).toBe(true);
});

test('a broker with users and no key does not start with a bucket', async () => {
  await expect(start(undefined, CHECKING)).rejects.toThrow('passwords in plain text');
});

test('the loss of the key costs new passwords, and no message or backup', async () => {
  const { world, mount, admitsShop, restore, setPassword } = await start(ONE);
  await mount(TWO);
  const copy = await restore(...SECURED, ...BACKED_UP);
  expect(await world.bodiesOf(copy)).toEqual(['order']);
  expect(await admitsShop(copy)).toBe(false);
  expect((await world.infoOf(copy)).get('encryptionProblem')).toBe('keyLost');
  await world.backUp(copy);

  await setPassword(copy, brokerRequests.AUTH_UPDATE_USER);
  expect(await admitsShop(copy)).toBe(true);
  expect((await world.infoOf(copy)).has('encryptionProblem')).toBe(false);
});

test.each([
  ['plain text', 'none'],
  ['another key', ONE],
])('a new first key takes the passwords over from %s', async (_, old) => {
  const { world, host, mount, admitsShop, restore } = await start(old);
  expect(filesWith(PASSWORD, host).length > 0).toBe(old === 'none');
  await mount(TWO, old);
  await world.backUp(host);
  await mount(TWO);
  expect(await admitsShop(await restore(...SECURED))).toBe(true);
});

test('the key of encryptionKeyPath takes the passwords over, and gives them back', async () => {
  const { world, host, admitsShop } = await start(ONE);
  const neededAfter = async (...lines: string[]) => {
    world.simulation.mounted.set(KEY_PATH, () => lines.join('\n'));
    host.kill();
    await world.startAlone([...SECURED, ENCRYPTING], host);
    await world.simulation.run(20_000);
    expect(await admitsShop(host)).toBe(true);
    return (await world.infoOf(host)).get('encryptionKeysOfPasswords');
  };
  expect(await neededAfter(TWO)).toContain(idOf(TWO));
  expect(await neededAfter('none', TWO)).toContain('none');
  await neededAfter('none');
  expect(filesWith(PASSWORD, host)).toEqual([]);
});

test('a store with users is served to everybody only if the options say so', async () => {
  const { world, host, restore } = await start(ONE);
  await expect(restore()).rejects.toThrow('write authenticationEnabled=false');
  expect(await world.bodiesOf(await restore('authenticationEnabled=false'))).toEqual(['order']);
  host.kill();
  await expect(world.startAlone([], host)).rejects.toThrow('users of a secured cluster');
});

test('the backup of a secured cluster without stored users is not served by omission', async () => {
  const world = new BackupWorld();
  const host = await world.startAlone([...BACKED_UP, ...inline(SERVERS.secretKey)]);
  await world.send(host, 'order');
  await world.backUp(host);
  await expect(world.startAlone(world.restoring())).rejects.toThrow('secured cluster');
});
