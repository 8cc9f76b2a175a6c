/** Inputs that once broke a parser. Those that were slow are so large that they would not end. */
import { expect, test } from 'vitest';
import { brokerStats, topicConfig } from '../protocol/bodies/mod.ts';
import { RECORD, SYS_FLAG } from '../protocol/mod.ts';
import { type Outcome, samplesOf, tryInput } from './fuzz/parser.ts';
import { requireParser } from './fuzz/targets.ts';
import { byLevel, level } from './levels/level.ts';

type Input = string | ((sample: Buffer) => Buffer | string);

const MANY = byLevel({ quick: 1000, gate: 200_000, search: 1_000_000 });
const DEEP = '['.repeat(10_000) + ']'.repeat(10_000);
const DEEP_KEYS = `${'{'.repeat(40)}a${'}'.repeat(40)}`;
const DEEP_BLOCKS = `a:\n ${'- '.repeat(8000)}b\nc: d`;
const replacing = (old: RegExp | string, other: string) => (sample: Buffer) =>
  Buffer.from(sample.toString('latin1').replace(old, other), 'latin1');

/** The first record follows a header of 12 bytes. */
const withQueueOffset = (offset: bigint) => (sample: Buffer) => {
  const changed = Buffer.from(sample);
  changed.writeBigInt64BE(offset, 12 + RECORD.queueOffset);
  return changed;
};

const findings: readonly (readonly [parser: string, what: string, Outcome, Input])[] = [
  ['frames.jsonHeader', 'a deep value', 'refusal', `{"remark":${DEEP}}`],
  ['json.lenient', 'keys inside keys', 'refusal', '{{{"a":1}:1}:1}'],
  ['raft.message', 'no head', 'refusal', 'a'],
  ['raft.streamMessage', 'a deep kind', 'refusal', `{"kind":${DEEP}}`],
  ['raft.file', 'members that are no JSON', 'refusal', replacing('[{', '{{')],
  [
    'raft.file',
    'an entry before the snapshot',
    'refusal',
    replacing('\x03\0\0\0\0\0\0\0\x05', '\x03\0\0\0\0\0\0\0\x01'),
  ],
  ['texts.trace', 'a member of all objects as the kind', 'result', 'constructor'],
  ['texts.plainAcl', 'a deep address', 'result', `{"globalWhiteRemoteAddresses":${DEEP}}`],
  ['texts.ip', 'many zones', 'refusal', `:${'%'.repeat(5 * MANY)}\n`],
  ['backups.manifest', 'no object', 'refusal', 'null'],
  [
    'backups.keys',
    'a time that no date has',
    'result',
    replacing('3000_1000', `${'9'.repeat(20)}_0`),
  ],
  ['configuration.edit', 'many lines', 'result', '\n'.repeat(MANY)],
  ['configuration.edit', 'many continued lines', 'result', 'abcdefgh\\\n'.repeat(MANY)],
  [
    'configuration.broker',
    'many unknown keys',
    'refusal',
    'noOptionOfTheBroker\n'.repeat(MANY / 4),
  ],
  ['configuration.broker', 'many backslashes', 'result', '\\\\'.repeat(MANY)],
  ['configuration.proxy', 'comments without an end', 'refusal', '/* '.repeat(2 * MANY)],
  ['configuration.proxy', 'a deep value', 'refusal', `{"a":${DEEP}}`],
  ['manifests.file', 'a deep value', 'refusal', DEEP],
  ['manifests.file', 'keys inside keys', 'refusal', DEEP_KEYS],
  ['dashboard-api.files', 'keys inside keys', 'refusal', DEEP_KEYS],
  ['manifests.file', 'deep blocks', 'refusal', DEEP_BLOCKS],
  ['dashboard-api.files', 'deep blocks', 'refusal', DEEP_BLOCKS],
  ['manifests.file', 'an unknown alias', 'refusal', 'kind: *a'],
  ['manifests.file', 'a list that contains itself', 'refusal', 'kind: Proxy\nspec: &a [*a, *a]'],
  ['manifests.file', 'metadata that is no block', 'refusal', 'kind: RocketMQCluster\nmetadata: 1'],
  [
    'journals.popState',
    'a lock of many messages',
    'result',
    `{"entries":[{"next":1,"lock":{"o":[${'1,'.repeat(MANY)}1]}}]}`,
  ],
  [
    'journals.pop',
    'a state that begins after the journal',
    'result',
    replacing(/"from":\d+/, '"from":9223372036854775807'),
  ],
  ['replication.fromFixedMaster', 'a negative queue offset', 'result', withQueueOffset(-131_072n)],
  ['replication.fromFixedMaster', 'a huge queue offset', 'result', withQueueOffset(129n << 48n)],
  ['store.lightTable', 'a page that is cut', 'result', (sample) => sample.subarray(0, 101)],
  [
    'store.record',
    'hosts that do not fit',
    'result',
    (sample) => {
      sample.writeInt32BE(100);
      sample.writeInt32BE(SYS_FLAG.bornHostIpv6 | SYS_FLAG.storeHostIpv6, RECORD.sysFlag);
      return sample.subarray(0, 100);
    },
  ],
  // The second file is that of a killed broker.
  ['store.index', 'negative hashes', 'result', (sample) => sample.fill(1, 0, 1).fill(0xf1, 41)],
];

/** The other targets take long to load. */
const tried = findings.filter(([name]) => level !== 'quick' || /^(?:frames|json|raft)/.test(name));

test.each(tried)('%s: %s gets a %s', async (name, _what, outcome, input) => {
  const parser = await requireParser(name);
  const bytes = typeof input === 'string' ? input : input(samplesOf(parser)[0] as Buffer);
  expect(await tryInput(parser, Buffer.from(bytes))).toBe(outcome);
});

test('a member of all objects is no flag', () => {
  expect(() => topicConfig.decode(Buffer.from('{"order":"constructor"}'))).toThrow('true or false');
});

test.each([
  ['1e99', 1e99],
  ['1e999', 0],
])('the number %s is written as JSON', (text, tps) => {
  const stats = brokerStats.decode(Buffer.from(`{"statsDay":{"tps":${text}}}`));
  expect(brokerStats.decode(brokerStats.encode(stats)).statsDay.tps).toBe(tps);
});
