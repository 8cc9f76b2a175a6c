/**
 * Asks each client one question at a time. A Java client answers on the threads that also receive its
 * own answers, one for each core, and may call its broker meanwhile: as many questions as it has cores
 * stop it for seconds. A Java broker in turn spends one of its 16 admin threads on each open question.
 *
 * Bound: an equal question that is still open is not asked again, but shares its answer.
 */
export class MemberQuestions<Answer> {
  /** The open questions of each client, in the order in which they are asked. */
  readonly #open = new Map<string, Map<string, Promise<Answer>>>();

  ask(clientId: string, question: string, call: () => Promise<Answer>): Promise<Answer> {
    const open = this.#open.get(clientId) ?? new Map<string, Promise<Answer>>();
    const shared = open.get(question);
    if (shared !== undefined) return shared;
    const answer = Promise.allSettled(open.values())
      .then(call)
      .finally(() => {
        open.delete(question);
        if (open.size === 0) this.#open.delete(clientId);
      });
    this.#open.set(clientId, open.set(question, answer));
    return answer;
  }
}
