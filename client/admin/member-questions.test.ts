import { expect, test } from 'vitest';
import { MemberQuestions } from './member-questions.ts';

test('a client gets its next question after the last has ended, and equal ones only once', async () => {
  const questions = new MemberQuestions<string>();
  const asked: string[] = [];
  const slow = Promise.withResolvers<string>();
  const ask = (clientId: string, question: string, answer = Promise.resolve(question)) =>
    questions.ask(clientId, question, () => {
      asked.push(`${clientId} ${question}`);
      return answer;
    });
  const first = ask('a', 'one', slow.promise);
  const waiting = Promise.all([ask('a', 'two'), ask('a', 'two')]);
  await ask('b', 'one');
  expect(asked).toEqual(['a one', 'b one']);
  slow.reject(new Error('no answer'));
  await expect(first).rejects.toThrow('no answer');
  expect(await waiting).toEqual(['two', 'two']);
  await ask('a', 'two');
  expect(asked).toEqual(['a one', 'b one', 'a two', 'a two']);
});
