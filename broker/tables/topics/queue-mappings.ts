/**
 * The mappings of static topics, which say where the logical queues are. They are stored in
 * `topicQueueMapping.json`, which exists only if there are mappings. Each `Topic` refers to its
 * mapping.
 */

import {
  type DataVersion,
  type TopicQueueMappingDetail,
  type TopicQueueMappingTable,
} from '../../../protocol/bodies/mod.ts';
import { changeState } from '../../../runtime/mod.ts';
import { nextVersion, noVersion } from '../files/data-version.ts';
import type { Topics } from './topics.ts';

export class QueueMappings {
  readonly #wallMs: () => number;
  readonly #topics: Topics;
  readonly #byTopic = new Map<string, TopicQueueMappingDetail>();
  #version: DataVersion = noVersion;
  isUnsaved = false;

  constructor(wallMs: () => number, topics: Topics) {
    this.#wallMs = wallMs;
    this.#topics = topics;
    topics.listen((changed, removed) => {
      for (const topic of changed) topic.mapping = this.#byTopic.get(topic.name);
      for (const { name } of removed) if (this.#byTopic.delete(name)) this.#moved();
    });
  }

  get version(): DataVersion {
    return this.#version;
  }

  all(): Iterable<TopicQueueMappingDetail> {
    return this.#byTopic.values();
  }

  find(topic: string): TopicQueueMappingDetail | undefined {
    return this.#byTopic.get(topic);
  }

  /** Sets a topic's mapping. The caller must then update the topic, which informs name servers. */
  put(mapping: TopicQueueMappingDetail): void {
    changeState(() => {
      this.#set(mapping.topic, mapping);
      this.#moved();
    });
  }

  remove(topic: string): void {
    changeState(() => {
      if (!this.#byTopic.has(topic)) return;
      this.#set(topic, undefined);
      this.#moved();
    });
  }

  /** Loads the content of `topicQueueMapping.json`. The topics must be loaded before. */
  load({ dataVersion, topicQueueMappingInfoMap }: TopicQueueMappingTable): void {
    this.#version = dataVersion;
    for (const [topic, mapping] of topicQueueMappingInfoMap) this.#set(topic, mapping);
  }

  toBody(): TopicQueueMappingTable {
    return { dataVersion: this.#version, topicQueueMappingInfoMap: this.#byTopic };
  }

  #set(name: string, mapping: TopicQueueMappingDetail | undefined): void {
    if (mapping === undefined) this.#byTopic.delete(name);
    else this.#byTopic.set(name, mapping);
    const topic = this.#topics.find(name);
    if (topic !== undefined) topic.mapping = mapping;
  }

  #moved(): void {
    this.#version = nextVersion(this.#version, this.#wallMs());
    this.isUnsaved = true;
  }
}
