/**
 * Finds the POP retry topics of a topic without a search of all topics or groups.
 *
 * Their names are `%RETRY%group+topic` or `%RETRY%group_topic`. Groups and topics may have `_` in
 * their own names, so a name is listed under each topic that it could belong to.
 */
import { isRetryTopic, retryTopic } from '../../../protocol/mod.ts';

const GROUP_START = retryTopic('').length;

export class PopRetries {
  readonly #byTopic = new Map<string, string[]>();

  add(name: string): void {
    for (const topic of possibleTopicsOf(name)) {
      const names = this.#byTopic.get(topic);
      if (names === undefined) this.#byTopic.set(topic, [name]);
      else names.push(name);
    }
  }

  /** Removes a name, which must have been added before. */
  remove(name: string): void {
    for (const topic of possibleTopicsOf(name)) {
      const names = this.#byTopic.get(topic) ?? [];
      names.splice(names.indexOf(name), 1);
      if (names.length === 0) this.#byTopic.delete(topic);
    }
  }

  /** The names of the groups that could own a POP retry topic for `topic`. */
  groupsOf(topic: string): Set<string> {
    const names = this.#byTopic.get(topic) ?? [];
    return new Set(names.map((name) => name.slice(GROUP_START, -topic.length - 1)));
  }
}

function possibleTopicsOf(name: string): string[] {
  if (!isRetryTopic(name)) return [];
  return Array.from(name.matchAll(/[+_]/g), ({ index }) => name.slice(index + 1));
}
