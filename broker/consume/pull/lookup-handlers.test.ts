import { expect, test } from 'vitest';
import { lookupHandlers } from './lookup-handlers.ts';

test('a lookup of a large message is refused while unsent answers fill the memory', () => {
  const record = Buffer.alloc(1000);
  const { VIEW_MESSAGE_BY_ID: view } = lookupHandlers({
    store: { findServedRecord: () => record },
    namedMessages: { run: (_request: unknown, _offset: number, work: () => unknown) => work() },
  } as never);
  const ask = (answerBytesMax: number) =>
    view({ header: { offset: 0 }, connection: { answerBytesMax } } as never);
  expect(ask(1000)).toEqual({ body: record });
  expect(() => ask(999)).toThrow('ask again');
});
