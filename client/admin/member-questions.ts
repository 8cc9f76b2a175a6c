/**
 * Asks each client one question at a time. A Java client answers on the threads that also receive its
 * own answers, one for each core, and may call its broker meanwhile: as many questions as it has cores
 * stop it for seconds. A Java broker in turn spends one of its 16 admin threads on each open question.
 *
 * Bound: an equal question that is still open is not asked again, but shares its answer.
 */
export class MemberQuestions<Answer> {
  /** Only the clients that have an open question. */
  readonly #clients = new Map<string, AskedClient<Answer>>();

  ask(clientId: string, question: string, call: () => Promise<Answer>): Promise<Answer> {
    const client: AskedClient<Answer> = this.#clients.get(clientId) ?? {
      open: new Map(),
      answers: 0,
    };
    const { open } = client;
    const shared = open.get(question);
    if (shared !== undefined) return shared;
    const answer = Promise.allSettled(open.values())
      .then(async () => {
        const value = await call();
        client.answers++;
        return value;
      })
      .finally(() => {
        open.delete(question);
        if (open.size === 0) this.#clients.delete(clientId);
      });
    open.set(question, answer);
    this.#clients.set(clientId, client);
    return answer;
  }

  /** The answers since the client last had no open question. */
  countAnswers(clientId: string): number {
    return this.#clients.get(clientId)?.answers ?? 0;
  }
}

interface AskedClient<Answer> {
  /** In the order in which they are asked. */
  readonly open: Map<string, Promise<Answer>>;
  answers: number;
}
