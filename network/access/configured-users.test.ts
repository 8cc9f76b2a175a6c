import { expect, test } from 'vitest';
import { type Runtime, replaceFile, sleep } from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { ConfiguredUsers, ownCredentialsOf } from './configured-users.ts';
import type { AccessSettings } from './settings.ts';

const settings = {
  initAuthenticationUser: '{"username":"admin","password":"first"}',
  innerClientAuthenticationCredentials: '',
  adminUserPath: '',
  serverUserPath: '/user',
} as AccessSettings;

function write({ disk }: Runtime, files: Readonly<Record<string, string>>): void {
  disk.makeFolder('/user');
  for (const [name, text] of Object.entries(files)) {
    replaceFile(disk, `/user/${name}`, Buffer.from(text));
  }
}

test('changed files apply within five seconds, and unusable ones leave the old passwords', () =>
  simulated(1, async (runtime) => {
    write(runtime, { username: 'servers\n', password: 'old\n' });
    const [users, own] = [
      new ConfiguredUsers(runtime, settings),
      ownCredentialsOf(runtime, settings, 'broker'),
    ];
    expect([...users.names(), own?.secretKey]).toEqual(['admin', 'servers', 'old']);
    for (const files of [{ password: 'new', otherPassword: 'old' }, { password: '' }]) {
      write(runtime, files);
      await sleep(runtime.clock, 5000);
      expect(users.find('servers')).toMatchObject({ password: 'new', otherPassword: 'old' });
      expect(own?.secretKey).toBe('new');
    }
  }));

test('a server does not start with a folder that has no password', () =>
  simulated(1, async (runtime) => {
    write(runtime, { username: 'servers' });
    await sleep(runtime.clock, 1);
    expect(() => new ConfiguredUsers(runtime, settings)).toThrow('from /user: expected the files');
  }));

test('no request may change a user that comes from files', () =>
  simulated(1, async (runtime) => {
    write(runtime, { username: 'boss', password: 'text' });
    await sleep(runtime.clock, 1);
    const fromFiles = { ...settings, adminUserPath: '/user', serverUserPath: '' };
    expect(new ConfiguredUsers(runtime, fromFiles).find('boss')?.fixedBy).toBe('adminUserPath');
    expect(new ConfiguredUsers(runtime, settings).find('admin')?.fixedBy).toBeUndefined();
  }));
