/** The properties of a message. The readers that work in place must agree with the plain one. */
import { equal } from 'node:assert/strict';
import { allocateWithView } from '../../../protocol/bytes/data-view.ts';
import {
  findContextText,
  formatProperties,
  PROPERTY,
  PropertyList,
  PropertyScan,
  parseProperties,
} from '../../../protocol/mod.ts';
import { type Parsers, textParser } from '../parser.ts';

const samples = [
  { TAGS: 'a', KEYS: 'one two', UNIQ_KEY: '0A0B0C0D0E', WAIT: 'true', DELAY: '3', own: 'é' },
  { traceparent: '00-1-2-01', TRACE_CONTEXT: '00-3-4-01', traceparenT: '5' },
  Object.fromEntries(Object.values(PROPERTY).map((name) => [name, 'true'])),
].map((properties) => formatProperties(new Map(Object.entries(properties))));
// Both remember the last message, so they are shared as in a broker.
const list = new PropertyList();
const scan = new PropertyScan();

function checkScan(bytes: Buffer): void {
  const properties = parseProperties(bytes);
  equal(bytes.toString('utf8', scan.tagsStart, scan.tagsEnd), properties.get('TAGS') ?? '');
  equal(bytes.toString('utf8', scan.keysStart, scan.keysEnd), properties.get('KEYS') ?? '');
  equal(bytes.toString('utf8', scan.traceStart, scan.traceEnd), findContextText(properties) ?? '');
}

export const parsers: Parsers = {
  list: {
    samples,
    refusals: [],
    read(input) {
      const properties = parseProperties(input);
      equal(formatProperties(list.read(input).toMap()), formatProperties(properties));
      equal(list.get('TAGS'), properties.get('TAGS'));
      list.set('WAIT', 'false').set('added', 'é').delete('DELAY');
      equal(parseProperties(list.bytes()).get('WAIT'), 'false');
    },
  },
  scan: {
    samples,
    refusals: [],
    read(input) {
      scan.run(input, 0, input.length);
      checkScan(input);
    },
  },
  escaped: textParser((text) => {
    const escaped = Buffer.from(JSON.stringify(text).slice(1, -1));
    equal(list.readEscaped(escaped, 0, escaped.length).bytes().toString(), text);
    const target = allocateWithView(escaped.length);
    const end = scan.copyUnescaped(target, 0, escaped, 0, escaped.length);
    if (end < 0) return;
    equal(target.buffer.toString('utf8', 0, end), text);
    checkScan(target.buffer.subarray(0, end));
  }, samples),
};
