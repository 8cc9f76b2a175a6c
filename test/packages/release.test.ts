/** `make release` in a fresh clone, and each of its files in use. Needs root, for `chroot`. */
import { copyFileSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ownVersion } from '../../runtime/command/mod.ts';
import { findHelm, renderChart } from '../../tools/charts/helm.ts';
import { Apt } from '../../tools/release/debian.ts';
import { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { cloneInto, run } from './clone.ts';

const version = ownVersion();
const scratch = new Scratch();
const at = (...names: string[]): string => join(scratch.path, ...names);
const released = (name: string): string => at('gantry/dist/release', name);
const readJson = (path: string) => JSON.parse(readFileSync(path, 'utf8'));

beforeAll(async () => {
  await run(['make', 'release'], { cwd: await cloneInto(scratch.path) });
  mkdirSync(at('layout'));
  await run(['tar', '-xf', released(`gantry-image-${version}.tar`), '-C', at('layout')]);
  // Debian 12 has the static programs in the second package, and Debian 13 links to the first.
  const apt = new Apt(at('apt'), []);
  for (const name of ['qemu-user', 'qemu-user-static']) apt.unpack(name, at('qemu'));
});

afterAll(() => scratch[Symbol.dispose]());

test('the checksums cover every other file, and are right', async () => {
  const checked = await run(['sha256sum', '--check', 'SHA256SUMS'], { cwd: released('') });
  const names = [
    'gantry-V.cdx.json',
    'gantry-V.tgz',
    'gantry-bundle-V.tgz',
    'gantry-client-V.tgz',
    'gantry-cluster-V.tgz',
    'gantry-image-V-amd64.cdx.json',
    'gantry-image-V-arm64.cdx.json',
    'gantry-image-V.tar',
    'gantry-operator-V.tgz',
  ].map((name) => name.replace('V', version));
  expect(checked).toBe(names.map((name) => `${name}: OK\n`).join(''));
  expect(readdirSync(released('')).toSorted()).toEqual(['SHA256SUMS', ...names]);
});

test('npm installs both packages', async () => {
  const cwd = at('application');
  mkdirSync(cwd);
  const files = ['gantry', 'gantry-client'].map((name) => released(`${name}-${version}.tgz`));
  await run(['npm', 'install', '--prefix', cwd, ...files]);
  expect(await run(['node_modules/.bin/gantry', '--version'], { cwd })).toBe(`${version}\n`);
  const program = "import('gantry-client').then(({ Producer }) => console.log(Producer.name))";
  expect(await run([process.execPath, '--eval', program], { cwd })).toContain('Producer');
});

test.each(['gantry-operator', 'gantry-cluster'])('Helm renders %s as from its folder', (chart) => {
  const render = (path: string): string =>
    renderChart(findHelm() ?? 'helm', path, { release: 'mq', namespace: 'mq' });
  const packaged = render(released(`${chart}-${version}.tgz`));
  expect(packaged).toContain('kind: ');
  expect(packaged).toBe(render(at('gantry/charts', chart)));
});

describe.each([
  { architecture: 'amd64', cpu: 'x64', qemu: 'x86_64', host: '127.79.1.1' },
  { architecture: 'arm64', cpu: 'arm64', qemu: 'aarch64', host: '127.79.1.2' },
])('the image for $architecture', ({ architecture, cpu, qemu, host }) => {
  const folder = at(architecture);
  /** The image's Node, as its user, and with only its files. */
  const node = [
    'chroot',
    '--userspec=10001:10001',
    folder,
    ...(cpu === process.arch ? [] : ['/qemu']),
    '/usr/local/bin/node',
  ];
  const gantry = [...node, '/usr/local/bin/gantry'];
  const env = { HOME: '/home/gantry', TMPDIR: '/tmp', NODE_COMPILE_CACHE: '/tmp/cache' };

  beforeAll(async () => {
    const blob = ({ digest }: { digest: string }) => at('layout/blobs', digest.replace(':', '/'));
    const { manifests } = readJson(blob(readJson(at('layout/index.json')).manifests[0]));
    const own = manifests.find(({ platform }: { platform: Record<string, string> }) => {
      return platform['architecture'] === architecture;
    });
    mkdirSync(folder);
    for (const layer of readJson(blob(own)).layers) {
      await run(['tar', '-xzf', blob(layer), '-C', folder]);
    }
    copyFileSync(at(`qemu/usr/bin/qemu-${qemu}-static`), join(folder, 'qemu'));
  });

  test('has the bill of materials that lies beside it', () => {
    const bill = readJson(released(`gantry-image-${version}-${architecture}.cdx.json`));
    expect(readJson(join(folder, 'app/dist/sbom.cdx.json'))).toEqual(bill);
    const names: string[] = bill.components.map(({ name }: { name: string }) => name);
    expect(names).toEqual(expect.arrayContaining(['node', 'libc6', 'libstdc++6', 'pino']));
    expect(names.filter((name) => name.includes('-linux-'))).toEqual([
      `@koromix/koffi-linux-${cpu}`,
      `@node-rs/crc32-linux-${cpu}-gnu`,
    ]);
  });

  test('loads both add-ons', async () => {
    const program = `
      const load = require('node:module').createRequire('/app/');
      const getuid = load('koffi').load('libc.so.6').func('int getuid()');
      console.log(process.arch, getuid(), load('@node-rs/crc32').crc32('123456789').toString(16));`;
    expect(await run([...node, '--eval', program], { env })).toBe(`${cpu} 10001 cbf43926\n`);
  });

  test('runs a name server and a broker that deliver a message', async () => {
    const common = [`bindAddress=${host}`, `managementAddress=${host}`, 'managementPort=0'];
    await using nameServer = new Running([...gantry, 'nameserver', ...common], { env });
    await nameServer.seen(/"Ready"/);
    const own = [`namesrvAddr=${host}:9876`, `brokerIP1=${host}`, 'autoCreateTopicEnable=true'];
    await using broker = new Running([...gantry, 'broker', ...common, ...own], { env });
    await broker.seen(/"Ready"/);
    const topic = ['--nameserver', `${host}:9876`, '--topic', 'Hello'];
    const body = `from-${architecture}`;
    await run([...gantry, 'admin', 'send', ...topic, '--body', body], { env });
    const consume = [...gantry, 'admin', 'consume', ...topic, '--count', '1', '--timeout', '60'];
    expect(await run(consume, { env })).toContain(body);
  });
});
