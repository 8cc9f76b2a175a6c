/** The error for an answer whose response code the caller does not accept. */
import {
  type Command,
  type FailureName,
  type Fate,
  fateOfAnswer,
  findFailure,
  responseCodeName,
  responseCodes,
} from '../../protocol/mod.ts';

export class RemoteRefusal extends Error {
  override readonly name = 'RemoteRefusal';
  readonly code: number;
  readonly remark: string;
  readonly answer: Command;

  /** `what` is the action for the error message "Cannot <what>". */
  constructor(what: string, answer: Command) {
    const remark = answer.remark ?? '';
    super(`Cannot ${what}: ${responseCodeName(answer.code)} (${answer.code}) ${remark}`.trim());
    this.code = answer.code;
    this.remark = remark;
    this.answer = answer;
  }

  /** What the code means; undefined for an unknown code. */
  get failure(): FailureName | undefined {
    return findFailure(this.code);
  }

  /** If the request was a send: whether the message may be stored. */
  get fate(): Fate {
    return fateOfAnswer(this.answer);
  }
}

/** The answers to a send whose message is stored, but could be lost by a power cut or a failover. */
export const STORED_UNSAFELY: readonly number[] = [
  responseCodes.FLUSH_DISK_TIMEOUT,
  responseCodes.FLUSH_SLAVE_TIMEOUT,
  responseCodes.SLAVE_NOT_AVAILABLE,
];

/** After such a refusal, a repeat only adds a copy. */
export function isStoredUnsafely(error: unknown): error is RemoteRefusal {
  return error instanceof RemoteRefusal && STORED_UNSAFELY.includes(error.code);
}

/** Whether a standby site refused the request, without effect. Fresh routes lead to the primary. */
export function isStandbyRefusal(error: unknown): boolean {
  return error instanceof RemoteRefusal && error.answer.fields['isStandby'] === 'true';
}
