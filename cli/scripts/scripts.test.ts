import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { requireUsualFile } from '../missed-files.ts';
import { isScriptLine } from '../role-line.ts';
import { readScriptLine, SCRIPT_NAMES } from './script-line.ts';
import { enterSurroundings } from './surroundings.ts';

const read = (line: string) => readScriptLine(line.split(' '));

test.each([
  ['sh mqnamesrv', { role: 'nameserver', file: undefined, assignments: [] }],
  ['./mqcontroller --configFile=c.conf', { role: 'controller', file: 'c.conf' }],
  [
    '/bin/bash bin/mqbroker -n a:1;b:2 autoCreateTopicEnable=true -c b.conf',
    {
      file: 'b.conf',
      hasProxy: false,
      assignments: ['namesrvAddr=a:1;b:2', 'autoCreateTopicEnable=true'],
    },
  ],
  ['mqbroker --enable-proxy -pc p.json', { role: 'broker', hasProxy: true, proxyFile: 'p.json' }],
  [
    'mqproxy -pm local -pc p.json -bc b.conf',
    { role: 'proxy', file: 'p.json', assignments: ['proxyMode=local', 'brokerConfigPath=b.conf'] },
  ],
  ['mqbrokercontainer -b a:b', { role: 'container', assignments: ['brokerConfigPaths=a:b'] }],
])('%s', (line, expected) => {
  expect(isScriptLine(line.split(' '))).toBe(true);
  expect(read(line)).toMatchObject(expected);
});

test('every script is recognised, and no command of gantry is', () => {
  expect(SCRIPT_NAMES.filter((name) => !isScriptLine([name]))).toEqual([]);
  expect([[], ['broker'], ['status', 'sh'], ['push']].filter(isScriptLine)).toEqual([]);
});

test('sh -c takes one simple command', () => {
  expect(readScriptLine(['sh', '-c', 'exec sh mqbroker  -c x\n']).file).toBe('x');
  const quoted = `sleep 5 && ./mqbroker -n 'a:1;b:2' \\\n  "x=y z"`;
  expect(readScriptLine(['bash', '-ec', quoted]).assignments).toEqual([
    'namesrvAddr=a:1;b:2',
    'x=y z',
  ]);
});

test.each([
  'mqnamesrv & mqbroker',
  'cp a b; mqbroker',
  'mqbroker -c "$F"',
  'mqbroker | tee',
  'gantry version > f',
])('sh -c does not run a part of %s', (line) => {
  expect(() => readScriptLine(['sh', '-c', line])).toThrow(/there is no shell.*mount that file/);
});

test.each([
  'sh mqbroker -c x &',
  'nohup sh mqbroker -c x > log 2>&1 &',
  'mqbroker -c x &>/dev/null',
])('%s runs in the foreground', (line) => {
  expect(read(line)).toEqual(read('mqbroker -c x'));
  expect(readScriptLine(['sh', '-c', line])).toEqual(read(line));
});

test.each([
  ['sh mqadmin topicList', 'expected one of mqnamesrv'],
  ['mqbroker -p', 'with -p: expected -c'],
  ['mqbroker -c', '-c needs a value'],
])('%s is refused', (line, message) => {
  expect(() => read(line)).toThrow(message);
});

test("in the image, paths begin in the release that is mounted, and home is RocketMQ's", () => {
  const home = mkdtempSync(`${tmpdir()}/gantry-scripts-`);
  onTestFinished(() => rmSync(home, { recursive: true }));
  const release = `${home}/rocketmq-5.3.3`;
  mkdirSync(`${release}/conf`, { recursive: true });
  writeFileSync(`${release}/conf/rmq-proxy.json`, '{}');
  const environment = { HOME: '/home/gantry', GANTRY_SCRIPT_HOME: home };
  const line = read('mqbroker -c ../conf/broker.conf --enable-proxy');
  expect(enterSurroundings(line, { ...environment }, '/chosen').file).toBe('/conf/broker.conf');
  expect(enterSurroundings(line, environment, '/home/gantry')).toMatchObject({
    file: `${release}/conf/broker.conf`,
    proxy: { file: `${release}/conf/rmq-proxy.json` },
  });
  expect(environment).toMatchObject({ HOME: home, GANTRY_WORKING_FOLDER: `${release}/bin` });
});

test("only the sample file of RocketMQ's image may be missing, and only if no other is mounted", () => {
  const home = mkdtempSync(`${tmpdir()}/gantry-scripts-`);
  onTestFinished(() => rmSync(home, { recursive: true }));
  const enter = (file: string) =>
    enterSurroundings(read(`mqbroker -c ${file}`), { HOME: '/h', GANTRY_SCRIPT_HOME: home }, '/h');
  const sample = `${home}/rocketmq-4.9.6/conf/broker.conf`;
  expect(enter(sample).file).toBeUndefined();
  expect(enter('../conf/broker.conf')).toMatchObject({
    inherited: { brokerName: 'broker-a' },
    isSample: true,
    notes: [{ level: 'warn' }],
  });
  for (const other of ['/etc/broker.conf', `${home}/rocketmq/conf/broker.conf`]) {
    expect(enter(other).file).toBe(other);
  }
  mkdirSync(`${home}/rocketmq-5.3.3/conf`, { recursive: true });
  expect(enter(sample).file).toBe(sample);
});

test.each([
  ['mqproxy', [], undefined],
  ['mqproxy', ['store/config/topics.json', 'logs/proxy.log'], undefined],
  ['mqproxy', ['rocketmq-5.3.3/conf/rmq-proxy.json', 'conf/logback.xml'], undefined],
  ['mqbroker --enable-proxy', ['rocketmq-5.3.3/conf/broker.conf'], undefined],
  ['mqbroker --enable-proxy -c ../../conf/broker.conf', ['conf/broker.conf'], undefined],
  ['mqproxy', ['conf/rmq-proxy.json'], 'conf/rmq-proxy.json'],
  ['mqproxy', ['rmq-proxy.json'], 'rmq-proxy.json'],
  ['mqproxy', ['conf/settings.json'], 'conf'],
  ['mqproxy', ['rocketmq-5.3.3/conf/rmq_proxy.json'], 'rocketmq-5.3.3/conf/rmq_proxy.json'],
  [
    'mqproxy',
    ['rocketmq/conf/rmq-proxy.json', 'rocketmq-5.3.3/logs/a'],
    'rocketmq/conf/rmq-proxy.json',
  ],
  ['mqbroker --enable-proxy -c ../../a/broker.conf', ['a/rmq-proxy.json'], 'a/rmq-proxy.json'],
])('in the image, %s with %j refuses for a misplaced %s', async (line, mounted, misplaced) => {
  const home = mkdtempSync(`${tmpdir()}/gantry-scripts-`);
  onTestFinished(() => rmSync(home, { recursive: true }));
  for (const path of mounted) {
    mkdirSync(dirname(`${home}/${path}`), { recursive: true });
    writeFileSync(`${home}/${path}`, '{}');
  }
  const it = enterSurroundings(read(line), { HOME: '/h', GANTRY_SCRIPT_HOME: home }, '/h');
  const start = (...given: string[]) =>
    requireUsualFile('rmq-proxy.json', (it.proxy ?? it).file, new Set(given), it.usualFiles);
  const started = await Promise.try(start).then(() => 'starts', String);
  expect(started).toContain(misplaced ? `${home}/${misplaced} is mounted but not read` : 'starts');
  expect(() => start('authenticationEnabled')).not.toThrow();
});

test('elsewhere only the properties of Java change something', () => {
  const environment = { HOME: '/home/mq' };
  expect(enterSurroundings(read('mqproxy'), environment, '/home/mq').file).toBeUndefined();
  expect(environment).toEqual({ HOME: '/home/mq', GANTRY_WORKING_FOLDER: '/home/mq' });
  const withJava = {
    JAVA_OPT: '-Duser.home=/first -Drocketmq.namesrv.addr=a:1',
    JAVA_OPT_EXT: '-Xmx1g -Duser.home=/opt -Drocketmq.namesrv.domain=lists',
  };
  const { assignments } = enterSurroundings(read('mqbroker'), withJava, '/');
  expect(assignments).toEqual(['rmqAddressServerDomain=lists']);
  expect(withJava).toMatchObject({ HOME: '/opt', NAMESRV_ADDR: 'a:1' });
});

test('what the properties of Java demand of TLS is not dropped', () => {
  const folder = mkdtempSync(`${tmpdir()}/gantry-tls-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const settingsOf = (mode: string) => {
    const JAVA_OPT = `-D${mode}=enforcing -Dtls.server.authClient=false -Dtls.config.file=tls.conf`;
    return enterSurroundings(read('mqnamesrv'), { JAVA_OPT }, folder).assignments.toSorted();
  };
  expect(() => settingsOf('tls.server.mode')).toThrow('no such file');
  writeFileSync(`${folder}/tls.conf`, 'tls.server.mode=disabled\ntls.server.authClient=true\na=b');
  for (const mode of ['tls.server.mode', 'org.apache.rocketmq.remoting.ssl.mode']) {
    expect(settingsOf(mode)).toEqual(['tls.server.authClient=true', 'tls.server.mode=enforcing']);
  }
  for (const start of ['-Dtls', 'tsl', 'export tls', 'ssl']) {
    writeFileSync(`${folder}/tls.conf`, `${start}.server.mode=enforcing`);
    expect(() => settingsOf('other')).toThrow(/tls.conf:1: .*could be open/);
  }
});

test.each(['-c x', '-c=x', 'traceOn=true -c x'])('the one argument %j names a file', (word) => {
  expect(readScriptLine(['mqbroker', word]).file).toBe('x');
});

test('no other place that closes a server of RocketMQ is passed over', () => {
  const home = mkdtempSync(`${tmpdir()}/gantry-scripts-`);
  onTestFinished(() => rmSync(home, { recursive: true }));
  for (const name of ['bin', 'conf']) mkdirSync(`${home}/${name}`);
  const enter = (line: string, environment: Record<string, string>) =>
    enterSurroundings(read(line), environment, '/');
  const flag = '-Dtls.server.mode=enforcing';
  for (const name of ['JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS', '_JAVA_OPTIONS']) {
    expect(enter('mqnamesrv', { [name]: flag }).assignments).toEqual([flag.slice(2)]);
  }

  const file = `${home}/conf/rmq-proxy.json`;
  writeFileSync(file, '{}');
  expect(enter('mqproxy', { RMQ_PROXY_HOME: home }).file).toBe(file);
  for (const folder of [home, `${home}/bin`]) {
    const found = enterSurroundings(read('mqproxy -n a:1'), {}, folder);
    expect([found.file, found.usualFiles]).toEqual([file, {}]);
  }
  expect(enter('mqproxy', { JAVA_OPT: '-Dcom.rocketmq.proxy.configPath=p' }).file).toBe('/p');

  for (const [line, script] of Object.entries({ mqbroker: 'runbroker', mqproxy: 'runserver' })) {
    const text = `# -Duser.home=/a\nJAVA_OPT="$JAVA_OPT -Dother=1 ${flag}"`;
    writeFileSync(`${home}/bin/${script}.sh`, text);
    expect(() => enter(line, { ROCKETMQ_HOME: home })).toThrow('expected -Dtls.server.mode=… in');
    expect(enter(line, { ROCKETMQ_HOME: home, JAVA_OPT_EXT: flag }).assignments).toHaveLength(1);
  }
});
