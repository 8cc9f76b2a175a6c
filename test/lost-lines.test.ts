/** Editors and shells damage a file that asks for protection. The server is protected, or refuses. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { brokerSchema } from '../broker/mod.ts';
import { ConfigError, loadConfig } from '../runtime/config/mod.ts';
import { byLevel, firstSeed } from './levels/level.ts';

const host = { name: 'm', address: '127.0.0.1', homeFolder: '/home', environment: {} };
const load = (text: string | Uint8Array) =>
  loadConfig(brokerSchema, { host, file: { name: 'file', text } }).config;

const utf16 = (text: string) => Buffer.from(text, 'utf16le');
const ENCODINGS = [
  (text: string) => Buffer.from(text),
  utf16,
  (text: string) => utf16(text).swap16(),
];
const PROTECTIONS = [
  ['authenticationEnabled', true],
  ['tls.server.mode', 'enforcing'],
  ['bindAddress', '127.0.0.7'],
] as const;
const SETTINGS = [
  'brokerName=a',
  'regionId=east',
  'rocketmqHome=D:\\mq',
  'myOwnKey=1',
  'traceOn=true',
];
const REMARKS = ['# D:\\conf', '! note', '; D:\\conf', '// 配置', '<!-- note -->', '配置说明', ''];

const anyLine = (texts: readonly string[]) =>
  fc
    .tuple(fc.constantFrom(...texts), fc.constantFrom('', '', '\\', '\\\\', '\\ '))
    .map((it) => it.join(''));

const anyFile = fc.record({
  before: fc.array(anyLine([...SETTINGS, ...REMARKS]), { maxLength: 4 }),
  /** Without a line end. A comment would rightly take what follows. */
  last: fc.constantFrom('', '', ...SETTINGS),
  protection: fc.constantFrom(...PROTECTIONS),
  separator: fc.constantFrom('=', ' = '),
  indent: fc.constantFrom('', '', '  ', '\u00a0', '\ufeff'),
  after: fc.array(anyLine(REMARKS), { maxLength: 2 }),
  lineEnd: fc.constantFrom('\n', '\r\n'),
  mark: fc.constantFrom('\ufeff', '\ufeff', ''),
  encode: fc.constantFrom(...ENCODINGS),
  encodeAppended: fc.constantFrom(...ENCODINGS),
});

test('a damaged file that asks for protection gives it, or is refused', async () => {
  const outcomes = new Set<string>();
  const property = fc.property(anyFile, (file) => {
    const [key, value] = file.protection;
    const start = file.mark + [...file.before, file.last].join(file.lineEnd);
    const asked = `${file.indent}${key}${file.separator}${value}`;
    const appended = [asked, ...file.after, ''].join(file.lineEnd);
    try {
      const config = load(Buffer.concat([file.encode(start), file.encodeAppended(appended)]));
      expect(config[key]).toBe(value);
      outcomes.add('protected');
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      outcomes.add('refused');
    }
  });
  await fc.assert(property, {
    seed: firstSeed,
    numRuns: byLevel({ quick: 500, gate: 3000, search: 30_000 }),
  });
  expect(outcomes).toEqual(new Set(['protected', 'refused']));
});

test.each([
  ['; D:\\conf\\\naclEnable: true', 'line 1 ends with a backslash'],
  ['rocketmqHome=D:\\mq\\\naclEnable true', 'line 1 ends with a backslash'],
  ['\nregionId=eastaclEnable=true', 'it is a part of the value of regionId'],
  [Buffer.concat([utf16('\ufeffa=1\n'), Buffer.from('aclEnable=true')]), 'it has another encoding'],
])('the refusal names line and cause (%#)', (text, cause) => {
  expect(() => load(text)).toThrow(`file:2: aclEnable is not read: ${cause}`);
});

test.each([
  '# D:\\conf\\\nbrokerName=a',
  'configBlackList=listenPort;\\\n  brokerId\nbrokerName=a',
  'regionId=east # or brokerName=b\nbrokerName=a',
  '配置说明\n#设置authenticationEnabled=true\nbrokerName=a',
])('%j loses no line, and starts', (text) => {
  for (const encode of ENCODINGS) expect(load(encode(`\ufeff${text}`)).brokerName).toBe('a');
});
