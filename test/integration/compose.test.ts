/** The commands of Compose files, run as the image's entry point runs them. */
import { existsSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { ownVersion } from '../../runtime/command/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { imageConfig } from '../../tools/image/config.ts';
import { root } from '../../tools/tree.ts';
import { gantry } from '../processes/gantry.ts';
import { sendFields } from '../processes/message-fields.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { FakeAddressServer } from '../wire/address-server.ts';

interface Service {
  readonly image?: string;
  readonly command: string;
  readonly environment?: Readonly<Record<string, string>>;
  readonly configs?: readonly { readonly source: string; readonly target: string }[];
  readonly volumes?: readonly string[];
}

const compose = parse(readFileSync(join(root, 'examples/compose.yaml'), 'utf8')) as {
  readonly services: Readonly<Record<string, Service>>;
  readonly configs: Readonly<Record<string, { readonly content: string }>>;
};

const hostOf = (name: string): string =>
  `127.0.174.${1 + ['namesrv', 'broker', 'proxy', 'lists'].indexOf(name)}`;
const withAddresses = (text: string): string =>
  text.replace(/namesrv(?=:)|(?<==)broker$/gm, hostOf);
const PATIENT = { timeout: 90_000, interval: 200 };

/** `folder` stands for the root of the container's files. */
function run(name: string, { command, environment = {}, configs = [] }: Service, folder: string) {
  const { Env, WorkingDir } = imageConfig(ownVersion());
  const ofImage = Env.filter((pair) => pair.includes('=/home/')).map((pair) => pair.split('='));
  for (const { source, target } of configs) {
    mkdirSync(dirname(folder + target), { recursive: true });
    writeFileSync(folder + target, withAddresses(compose.configs[source]?.content ?? ''));
  }
  mkdirSync(folder + WorkingDir, { recursive: true });
  const roles = ['NAMESERVER', 'BROKER', 'PROXY'];
  const env = Object.fromEntries([
    ...ofImage.map(([key, path]) => [key, `${realpathSync(folder)}${path}`]),
    ...roles.map((role) => [`GANTRY_${role}_BIND_ADDRESS`, hostOf(name)]),
    ...Object.entries(environment).map(([key, value]) => [key, withAddresses(value)]),
  ]);
  return gantry(withAddresses(command).split(' '), { cwd: folder + WorkingDir, env });
}

/** Every broker has a topic with the name of its cluster. */
async function sendThrough(proxy: string, brokerName: string): Promise<number> {
  using wire = await Wire.connect(`${hostOf(proxy)}:8080`);
  const fields = { ...sendFields('DefaultCluster', 0, 1), n: brokerName };
  return (await wire.call({ code: 310, fields, body: Buffer.from('x') })).code;
}

test('the example takes a message through its proxy, and stores it on its volume', async () => {
  using scratch = new Scratch();
  await using stack = new AsyncDisposableStack();
  const running = Object.entries(compose.services).map(([name, service]) => {
    expect(service.image).toBe(`gantry:${ownVersion()}`);
    return stack.use(run(name, service, `${scratch.path}/${name}`));
  });
  await Promise.all(running.map((server) => server.seen(/"Ready"/, PATIENT.timeout)));
  await expect.poll(() => sendThrough('proxy', 'broker-a'), PATIENT).toBe(0);
  const list = `sh mqadmin clusterList -n ${hostOf('namesrv')}:9876 2>&1 | grep -q`;
  await Promise.all([
    gantry(['sh', '-c', `gantry health ${hostOf('broker')}:8090 || exit 1`]).done(),
    gantry(['sh', '-c', `${list} broker-a`]).done(),
    gantry(['sh', '-c', `${list} broker-b`]).done(1),
  ]);
  const [, volume] = compose.services['broker']?.volumes?.[0]?.split(':') ?? [];
  expect(existsSync(`${scratch.path}/broker${volume}/commitlog`)).toBe(true);
});

test('a broker with a proxy follows the usual file and the properties of Java: its home, and an address server', async () => {
  using scratch = new Scratch();
  await using lists = await FakeAddressServer.listen(nodeRuntime(), hostOf('lists'));
  lists.list(`${hostOf('namesrv')}:9876`);
  const JAVA_OPT_EXT = `-Xmx512m -Duser.home=${scratch.path}/opt -Drocketmq.namesrv.domain=${hostOf('lists')}`;
  const command = 'sh mqbroker --enable-proxy fetchNamesrvAddrByAddressServer=true &';
  const conf = `${scratch.path}/home/rocketmq/rocketmq-5.3.3/conf`;
  mkdirSync(conf, { recursive: true });
  writeFileSync(`${conf}/broker.conf`, 'brokerName=b\nkeyOfSomeFork=true');
  await using _names = run('namesrv', { command: './mqnamesrv' }, scratch.path);
  await using broker = run('broker', { command, environment: { JAVA_OPT_EXT } }, scratch.path);
  await broker.seen(/"Ready"/, PATIENT.timeout);
  await expect.poll(() => sendThrough('broker', 'b'), PATIENT).toBe(0);
  expect(existsSync(`${scratch.path}/opt/store/commitlog`)).toBe(true);
  const repeating = setInterval(() => void broker.stop(), 1);
  await broker.seen(/"Stopped"/, PATIENT.timeout).finally(() => clearInterval(repeating));
});
