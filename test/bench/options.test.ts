import { expect, test } from 'vitest';
import { parseOptions } from './options.ts';

test('options replace the defaults of the size', () => {
  const args = ['--size', 'smoke', '--repeats', '3', '--pause', '0.5', '--only', 'send,long'];
  expect(parseOptions(args)).toMatchObject({
    size: { brief: true, repeats: 3, pauseSeconds: 0.5, backlogGiB: 3 },
    sides: ['gantry', 'java'],
    chosen: ['send', 'long'],
  });
});

test.each([
  ['--repeats=0', '--repeats must be a whole number from 1 up, not "0"'],
  ['--repeats=1.5', '--repeats must be a whole number from 1 up, not "1.5"'],
  ['--backlog=2', '--backlog must be a whole number from 3 up, not "2"'],
  ['--minutes=x', '--minutes must be a whole number from 0 up, not "x"'],
  ['--pause=', '--pause must be a number of seconds, not ""'],
  ['--size=huge', '"huge" is none of full, smoke'],
  ['--fast', "Unknown option '--fast'"],
])('%s is refused', (arg, message) => {
  expect(() => parseOptions([arg])).toThrow(message);
});
