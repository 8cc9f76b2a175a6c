/** Parses the values of arguments and options. A wrong value is refused before anything is done. */
import { InvalidArgumentError } from 'commander';
import type { QueueSelection } from '../../admin/mod.ts';
import type { StartFrom } from '../../client/mod.ts';
import { parseTime } from './times.ts';

export function wholeNumber(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (/^\d+$/.test(text) && value >= min && value <= max) return value;
    throw new InvalidArgumentError(`Expected a whole number from ${min} to ${max}.`);
  };
}

/** Converts seconds, which may have a fraction, to milliseconds. */
export function secondsMs(text: string): number {
  const seconds = Number(text);
  if (text.trim() !== '' && seconds > 0 && seconds <= 86_400) return Math.ceil(seconds * 1000);
  throw new InvalidArgumentError('Expected seconds, more than 0 and at most 86400.');
}

/** Like `secondsMs`, but without an upper limit, because the broker checks the limit. */
export function delayArgument(text: string): number {
  const ms = Math.ceil(Number(text) * 1000);
  if (ms > 0 && Number.isSafeInteger(ms)) return ms;
  throw new InvalidArgumentError('Expected seconds, more than 0.');
}

export function assignment(
  text: string,
  before: Readonly<Record<string, string>> = {},
): Readonly<Record<string, string>> {
  const equals = text.indexOf('=');
  const name = text.slice(0, equals).trim();
  if (equals > 0 && name !== '') return { ...before, [name]: text.slice(equals + 1) };
  throw new InvalidArgumentError('Expected name=value.');
}

export function namedLimit(names: readonly string[]) {
  return (text: string, before: Readonly<Record<string, number>> = {}): typeof before => {
    const [, name = '', limit] = /^(\w+)=(\d{1,15})$/.exec(text.trim()) ?? [];
    if (names.includes(name)) return { ...before, [name]: Number(limit) };
    throw new InvalidArgumentError(
      `Expected one of ${names.join(', ')}, then = and a whole number.`,
    );
  };
}

export function oneMore(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, text];
}

export function startFrom(text: string): StartFrom {
  if (text === 'first' || text === 'last') return text;
  const time = parseTime(text);
  if (time !== undefined) return time;
  throw new InvalidArgumentError(
    'Expected first, last, milliseconds since 1970, or a time such as 2026-01-31T12:00 (local) or 2026-01-31T12:00Z.',
  );
}

export function timeArgument(text: string): Date {
  const time = parseTime(text);
  if (time !== undefined) return time;
  throw new InvalidArgumentError(
    'Expected milliseconds since 1970, or a time such as 2026-01-31T12:00 (local) or 2026-01-31T12:00Z.',
  );
}

export function queueArgument(text: string): QueueSelection {
  const match = /^(?:(.+):)?(\d{1,9})$/.exec(text);
  if (match !== null) return { brokerName: match[1], queueId: Number(match[2]) };
  throw new InvalidArgumentError('Expected a queue such as 3, or broker-a:3.');
}
