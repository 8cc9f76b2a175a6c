/** `gantry container` as a process, with real threads, ports and locks. */
import { appendFileSync, existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { exitCodes } from '../../runtime/command/mod.ts';
import { root } from '../../tools/tree.ts';
import { gantry, optionFile, startBroker, startNameServer } from '../processes/gantry.ts';
import { sendFields } from '../processes/message-fields.ts';
import { send, served } from '../processes/numbered-messages.ts';
import { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';

const HOST = '127.0.171.1';
const NAME_SERVER = '127.0.171.2:9876';
const [ADD_BROKER, REMOVE_BROKER, UPDATE_BROKER_CONFIG, GET_CLUSTER] = [902, 903, 25, 106];
const [a, b] = [{ address: `${HOST}:10911` }, { address: `${HOST}:20911` }];
const PATIENT = { timeout: 90_000 };

function writeFiles(folder: string) {
  const brokerFile = (brokerName: string, listenPort: number): string =>
    optionFile(`${folder}/${brokerName}.conf`, {
      brokerName,
      listenPort,
      storePathRootDir: `${folder}/${brokerName}/store`,
    });
  const files = { a: brokerFile('broker-a', 10_911), b: brokerFile('broker-b', 20_911) };
  const settings = { bindAddress: HOST, brokerConfigPaths: `${files.a}:${files.b}` };
  return { ...files, container: optionFile(`${folder}/container.conf`, settings) };
}

async function page(path: string): Promise<string> {
  return (await fetch(`http://${HOST}:8090${path}`)).text();
}

const numbers = (count: number) => Array.from({ length: count }, (_, at) => `message ${at}`);

test.each([
  ['the build', 'dist/main.js'],
  ['the sources', 'cli/main.ts'],
])('from %s, brokers serve, share one page of metrics and stop cleanly', async (_, main) => {
  using scratch = new Scratch();
  const files = writeFiles(scratch.path);
  const command = [process.execPath, join(root, main), 'container', '-c', files.container];
  await using container = new Running(command);
  await container.seen(/"Ready"/, PATIENT.timeout);
  await send(a, 0, 2);
  await send(b, 0, 3);
  expect(await served(b, 'message 2')).toEqual(numbers(3));

  // A scrape leaves out a broker that is too slow.
  await expect
    .poll(() => page('/metrics'), PATIENT)
    .toMatch(
      /TYPE rocketmq_messages_in_total counter\n.*"DefaultCluster:broker-a:0"\} 2\n.*"DefaultCluster:broker-b:0"\} 3\n/,
    );
  const heads = (await page('/metrics')).match(/^# TYPE \w+/gm) ?? [];
  expect(new Set(heads).size).toBe(heads.length);

  const aborts = ['a', 'b'].map((name) => `${scratch.path}/broker-${name}/store/abort`);
  expect(aborts.filter(existsSync)).toEqual(aborts);
  expect(await container.stop('SIGTERM', PATIENT.timeout)).toEqual({ code: 0, signal: null });
  expect(aborts.filter(existsSync)).toEqual([]);
});

test.each(['failed sync', 'uncaught error', 'unhandled rejection'])(
  'after a fault (%s) only that broker ends, frees ports and store, and comes back',
  async (fault) => {
    using scratch = new Scratch();
    const files = writeFiles(scratch.path);
    const env = { NODE_OPTIONS: `--import ${join(root, 'test/processes/failing-thread.ts')}` };
    await using container = gantry(['container', '-c', files.container], { env });
    await container.seen(/"Ready"/, PATIENT.timeout);
    await send(a, 0, 3);
    using toA = await Wire.connect(a.address);
    using toB = await Wire.connect(b.address);
    writeFileSync(`${files.a}.fault`, fault);
    // Something to sync; the broker may end before it answers.
    const message = { code: 310, fields: sendFields('Other', 0, 1), body: Buffer.from('x') };
    await toA.call(message).catch(() => undefined);
    await toA.closed;
    await container.seen(/(?:A planted bug|Expected syncs to work).*A broker has failed/);
    await toB.success({ code: 26 });
    expect(await page('/metrics')).toMatch(/_failures_total\{.*broker-a:0".*\} [1-9]/);

    rmSync(`${files.a}.fault`);
    await expect.poll(() => page('/readyz'), PATIENT).toContain('"ready":true');
    await send(a, 3, 4);
    expect(await served(a, 'message 3')).toEqual(numbers(4));
  },
);

test('a broker that cannot come back is named, and another process can take its place', async () => {
  using scratch = new Scratch();
  const files = writeFiles(scratch.path);
  const env = { NODE_OPTIONS: `--import ${join(root, 'test/processes/failing-thread.ts')}` };
  await using container = gantry(['container', '-c', files.container], { env });
  await container.seen(/"Ready"/, PATIENT.timeout);
  await send(a, 0, 3);
  rmSync(files.a);
  writeFileSync(`${files.a}.fault`, 'uncaught error');
  await container.seen(/A broker has failed/);
  expect(await page('/readyz')).toContain('DefaultCluster:broker-a:0 does not serve');
  const folder = `${scratch.path}/broker-a`;
  await using alone = await startBroker({ ...a, folder, options: { managementPort: 0 } });
  expect(await served(alone, 'message 2')).toEqual(numbers(3));
});

test('brokers are added and removed by request, and follow the name servers of the container', async () => {
  using scratch = new Scratch();
  const files = writeFiles(scratch.path);
  await using _names = await startNameServer(NAME_SERVER, scratch.path);
  await using container = gantry(['container', '-c', files.container, '-b', files.a]);
  await container.seen(/"Ready"/, PATIENT.timeout);
  using names = await Wire.connect(NAME_SERVER);
  using wire = await Wire.connect(`${HOST}:10811`);
  const registered = async () =>
    (await names.success({ code: GET_CLUSTER })).body
      .toString()
      .match(/:\d0911/g)
      ?.toSorted();
  const add = (configPath: string) =>
    wire.call({ code: ADD_BROKER, fields: { configPath } }, PATIENT.timeout);

  await wire.success({
    code: UPDATE_BROKER_CONFIG,
    body: Buffer.from(`namesrvAddr=${NAME_SERVER}`),
  });
  expect((await add(files.b)).code).toBe(0);
  await expect.poll(registered, PATIENT).toEqual([':10911', ':20911']);

  const other = { brokerName: 'broker-c', listenPort: 30_911 };
  const sameStore = { ...other, storePathRootDir: `${scratch.path}/broker-b/store` };
  const samePort = { ...other, listenPort: 10_911, storePathRootDir: `${scratch.path}/c` };
  expect((await add(optionFile(`${scratch.path}/c.conf`, sameStore))).remark).toContain('uses it');
  expect((await add(optionFile(`${scratch.path}/c.conf`, samePort))).remark).toContain('in use');
  expect((await add(`${scratch.path}/none`)).remark).toContain('there is no such file');
  expect((await add(scratch.path)).remark).toContain('expected a file');
  // The attempt of the other thread has not released the lock.
  const second = gantry(['broker', '-c', files.b, `bindAddress=${HOST}`, 'listenPort=30911']);
  await second.done(exitCodes.Locked.code);

  const fields = { brokerClusterName: 'DefaultCluster', brokerName: 'broker-a', brokerId: 0 };
  expect((await wire.call({ code: REMOVE_BROKER, fields }, PATIENT.timeout)).code).toBe(0);
  await expect.poll(registered, PATIENT).toEqual([':20911']);
  expect((await add(files.a)).code).toBe(0);
});

test('closing a container closes its brokers, unless their own files say otherwise', async () => {
  using scratch = new Scratch();
  const files = writeFiles(scratch.path);
  appendFileSync(files.b, 'authenticationEnabled=false\n');
  const user = 'innerClientAuthenticationCredentials={"accessKey":"a","secretKey":"b"}';
  const command = ['container', '-c', files.container, 'authenticationEnabled=true', user];
  await using container = gantry(command);
  await container.seen(/"Ready"/, PATIENT.timeout);
  await expect(send(a, 0, 1)).rejects.toThrow('not signed');
  await send(b, 0, 1);
});

test('a broker that cannot start ends the container with its message and exit code', async () => {
  using scratch = new Scratch();
  const files = writeFiles(scratch.path);
  writeFileSync(files.b, 'brokerNme=b\n');
  const output = await gantry(['container', '-c', files.container]).done(exitCodes.Refused.code);
  expect(output).toContain('did you mean "brokerName"?');
});
