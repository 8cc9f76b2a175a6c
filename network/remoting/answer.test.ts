import { expect, test } from 'vitest';
import {
  brokerRequests,
  type Command,
  Failure,
  type FailureName,
  failures,
} from '../../protocol/mod.ts';
import { DiskError, NetworkError } from '../../runtime/mod.ts';
import { answer, INTERNAL_ERROR, refusalOf } from './answer.ts';
import type { Outgoing } from './command-to-send.ts';

const GO = 9;
const { CONSUMER_SEND_MSG_BACK, PULL_MESSAGE, SEND_BATCH_MESSAGE, SEND_MESSAGE, SEND_MESSAGE_V2 } =
  brokerRequests;
const sends = [SEND_MESSAGE, SEND_MESSAGE_V2, SEND_BATCH_MESSAGE, CONSUMER_SEND_MSG_BACK];

/** The header fields of each answer that is sent. */
function answersTo(code: number, outcome: Outgoing | undefined, language = 0) {
  const sent: Command[] = [];
  const request = { code, language, flag: 0, opaque: 1, serialization: 'JSON' } as const;
  if (outcome !== undefined) answer(request, outcome, { send: (one) => void sent.push(one) });
  return sent.map(({ fields }) => fields);
}

test.each(Object.keys(failures) as FailureName[])('%s tells a sender its fate', (name) => {
  const refusal = refusalOf(new Failure(name, 'no', { fields: { more: 'kept' } }));
  for (const { code } of sends) {
    expect(answersTo(code, refusal)).toEqual([{ more: 'kept', fate: failures[name].fate }]);
  }
  expect(answersTo(PULL_MESSAGE.code, refusal)).toEqual([{ more: 'kept' }]);
});

test('after a bug, or a failure of the disk or the network, the fate is unknown', () => {
  const errors = [new DiskError('Other', 'no'), new NetworkError('Reset', 'no')];
  for (const refusal of [INTERNAL_ERROR, ...errors.map(refusalOf)]) {
    expect(answersTo(SEND_MESSAGE.code, refusal)).toEqual([{ fate: 'unknown' }]);
  }
});

test('a relayed refusal keeps its fate, and gets one if it had none', () => {
  const fates = [{ code: 14, fields: { fate: 'notStored' } }, { code: 14 }, { code: 17 }].flatMap(
    (refusal) => answersTo(SEND_MESSAGE_V2.code, refusal).map(({ fate }) => fate),
  );
  expect(fates).toEqual(['notStored', 'unknown', 'notStored']);
});

test('the Go client gets no refusal of a send-back, whoever refuses: it would take it for a success', () => {
  const busy = { code: failures.SystemBusy.remoting };
  expect(answersTo(CONSUMER_SEND_MSG_BACK.code, busy, GO)).toEqual([]);
  expect(answersTo(CONSUMER_SEND_MSG_BACK.code, { code: 0 }, GO)).toEqual([{}]);
  expect(answersTo(SEND_MESSAGE.code, busy, GO)).toHaveLength(1);
});
