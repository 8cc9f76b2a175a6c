/** Which groups pop which topics instead of pulling them, stored in `messageRequestMode.json`. */

import type { RequestModeSetting, RequestModeTable } from '../../../protocol/bodies/mod.ts';
import { halvesOf } from '../../../protocol/mod.ts';
import { changeState } from '../../../runtime/mod.ts';
import { Changes } from '../../tables/files/changes.ts';

export class RequestModes {
  readonly #modes = new Map<string, Map<string, RequestModeSetting>>();
  isUnsaved = false;
  /** Keys are `topic@group`. */
  readonly changes = new Changes();

  find(topic: string, group: string): RequestModeSetting | undefined {
    return this.#modes.get(topic)?.get(group);
  }

  put(setting: RequestModeSetting): void {
    const { topic, consumerGroup, mode, popShareQueueNum } = setting;
    const groups = this.#modes.get(topic) ?? new Map<string, RequestModeSetting>();
    const former = groups.get(consumerGroup);
    if (former?.mode === mode && former.popShareQueueNum === popShareQueueNum) return;
    this.#modes.set(topic, groups.set(consumerGroup, setting));
    this.#changed(topic, consumerGroup);
  }

  remove(topic: string, group: string): void {
    if (this.#modes.get(topic)?.delete(group) === true) this.#changed(topic, group);
  }

  *keys(): Generator<string> {
    for (const [topic, groups] of this.#modes) {
      for (const group of groups.keys()) yield `${topic}@${group}`;
    }
  }

  entryOf(key: string): RequestModeSetting | undefined {
    return this.find(...halvesOf(key));
  }

  setEntry(key: string, setting: RequestModeSetting | undefined): void {
    if (setting === undefined) this.remove(...halvesOf(key));
    else this.put(setting);
  }

  forgetTopic(topic: string): void {
    for (const group of this.#modes.get(topic)?.keys() ?? []) this.remove(topic, group);
    this.#modes.delete(topic);
  }

  forgetGroup(group: string): void {
    for (const topic of this.#modes.keys()) this.remove(topic, group);
  }

  load({ messageRequestModeMap }: RequestModeTable): void {
    for (const groups of messageRequestModeMap.values()) {
      for (const setting of groups.values()) this.put(setting);
    }
    this.isUnsaved = false;
  }

  toBody(): RequestModeTable {
    return { messageRequestModeMap: this.#modes };
  }

  #changed(topic: string, group: string): void {
    changeState(() => {
      this.isUnsaved = true;
      this.changes.note(`${topic}@${group}`);
    });
  }
}
