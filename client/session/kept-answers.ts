/** Asks each question once. Simultaneous calls share the question, and after a failure it is asked again. */
export class KeptAnswers<T> {
  readonly #answers = new Map<string, Promise<T>>();

  find(key: string, ask: () => Promise<T>): Promise<T> {
    const known = this.#answers.get(key);
    if (known !== undefined) return known;
    const answer = ask();
    this.#answers.set(key, answer);
    answer.catch(() => this.#answers.delete(key));
    return answer;
  }
}
