/** A driver for each language, and the start of a feature's topic and clients with it. */
import { Driver, LANGUAGES, type Language } from './driver.ts';
import type { Feature } from './features.ts';
import { type Servers, Topic } from './topic.ts';

/** By default the libraries give a call three seconds, which a busy machine can exceed. */
const CALL_TIMEOUT_SECONDS = 30;

export class FeatureRunner implements AsyncDisposable {
  readonly #servers: Servers;
  readonly #drivers = new Map<Language, Driver>();
  readonly #lastStarts = new Map<Language, Promise<unknown>>();

  constructor(servers: Servers, endpointOf: (language: Language) => string, folder: string) {
    this.#servers = servers;
    for (const language of LANGUAGES) {
      const driver = new Driver(language, endpointOf(language), folder, {
        timeoutSeconds: CALL_TIMEOUT_SECONDS,
      });
      this.#drivers.set(language, driver);
    }
  }

  /** A driver prepares one test at a time: clients that all start at once exceed their time limits. */
  async run(language: Language, feature: Feature): Promise<void> {
    const driver = this.#drivers.get(language);
    if (driver === undefined) throw new Error(`There is no driver for ${language}`);
    const started = Promise.allSettled([this.#lastStarts.get(language)]).then(async () => {
      const topic = await Topic.create(driver, this.#servers, feature);
      await Promise.all([
        topic.start('producer'),
        topic.start(feature.consumer, feature.tags ?? '*'),
      ]);
      return topic;
    });
    this.#lastStarts.set(language, started);
    await feature.run(await started);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const driver of this.#drivers.values()) await driver[Symbol.asyncDispose]();
  }
}
