/** Which groups pop which topics instead of pulling them, stored in `messageRequestMode.json`. */
import type { RequestModeSetting, RequestModeTable } from '../../protocol/bodies/mod.ts';

export class RequestModes {
  /** By topic and group. */
  readonly #modes = new Map<string, Map<string, RequestModeSetting>>();
  isUnsaved = false;

  find(topic: string, group: string): RequestModeSetting | undefined {
    return this.#modes.get(topic)?.get(group);
  }

  put(setting: RequestModeSetting): void {
    const { topic, consumerGroup, mode, popShareQueueNum } = setting;
    const groups = this.#modes.get(topic) ?? new Map<string, RequestModeSetting>();
    const former = groups.get(consumerGroup);
    if (former?.mode === mode && former.popShareQueueNum === popShareQueueNum) return;
    this.#modes.set(topic, groups.set(consumerGroup, setting));
    this.isUnsaved = true;
  }

  forgetTopic(topic: string): void {
    if (this.#modes.delete(topic)) this.isUnsaved = true;
  }

  forgetGroup(group: string): void {
    for (const groups of this.#modes.values()) if (groups.delete(group)) this.isUnsaved = true;
  }

  /** Takes over the modes of the master. */
  copy({ messageRequestModeMap }: RequestModeTable): void {
    for (const groups of messageRequestModeMap.values()) {
      for (const setting of groups.values()) this.put(setting);
    }
  }

  load(table: RequestModeTable): void {
    this.copy(table);
    this.isUnsaved = false;
  }

  toBody(): RequestModeTable {
    return { messageRequestModeMap: this.#modes };
  }
}
