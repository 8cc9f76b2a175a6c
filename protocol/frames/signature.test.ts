import { expect, test } from 'vitest';
import { type Command, VERSION } from './command.ts';
import { isSignedWith, isTextSignedWith, signed } from './signature.ts';

const request: Command = {
  code: 310,
  language: 0,
  version: VERSION,
  opaque: 1,
  flag: 0,
  fields: { a: 'PG', b: 'TopicTest', c: 'TBW102' },
  body: Buffer.from('hello'),
  serialization: 'JSON',
};
const good = signed(request, { accessKey: 'rocketmq2', secretKey: '12345678' });
const withFields = (more: object, version = VERSION): Command => ({
  ...good,
  version,
  fields: { ...good.fields, ...more },
});

test('signatures are those of RocketMQ', () => {
  expect(good.fields['Signature']).toBe('iAcSX0yHloMm7buqLl+Nqq8YVn4=');
  const hex = 'C6FC09021280E20533C17364F135C0E3217D83E9';
  expect(isTextSignedWith('20240101T000000Z', hex, '12345678')).toBe(true);
  expect(isTextSignedWith('20240101T000001Z', hex, '12345678')).toBe(false);
});

test.each([
  ['as it was signed', good, true],
  ['with a zone that was added later', withFields({ __ZONE_NAME: 'a', __ZONE_MODE: 'true' }), true],
  ['with the late field of 4.9.3', withFields({ _UNIQUE_KEY_QUERY: 'true' }, 399), true],
  ['with that field in a later version', withFields({ _UNIQUE_KEY_QUERY: 'true' }), false],
  ['with another topic', withFields({ b: 'Other' }), false],
  ['with another body', { ...good, body: Buffer.from('hallo') }, false],
  ['with an empty signature', withFields({ Signature: '' }), false],
  ['without a signature', request, false],
])('a request %s', (_name, command, isValid) => {
  expect(isSignedWith(command, '12345678')).toBe(isValid);
});
