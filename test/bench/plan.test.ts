import { expect, test } from 'vitest';
import { type Options, parseOptions } from './options.ts';
import { planSessions } from './plan.ts';

const planOf = (line: string) => planSessions(parseOptions(line.split(' ')) as Options);

test('a session starts only the sides that one of its parts needs, and keeps the order of parts', () => {
  expect(planOf('--only pull,timed,send,copy')).toMatchObject([
    { session: 'plain', sides: ['gantry', 'java', 'kafka', 'nats'], parts: ['send', 'pull'] },
    { session: 'features', sides: ['gantry', 'java'], parts: ['timed'] },
    { session: 'copy', sides: ['gantry'], parts: ['copy'] },
  ]);
  expect(planOf('--only timed --sides nats')).toEqual([]);
});

test('the smoke run starts the Java broker once, unless parts are named', () => {
  const withJava = (line: string) =>
    planOf(line).flatMap(({ session, sides }) => (sides.includes('java') ? [session] : []));
  expect(withJava('--size smoke')).toEqual(['plain']);
  expect(withJava('--size smoke --only sync,timed')).toEqual(['plain', 'sync']);
});
