/** The trace spans that a proxy records. Each covers the time that a message spends in the proxy. */

import type { Span, SpanExport } from '../../network/telemetry/mod.ts';
import { PROPERTY, type Properties, parseProperties, TRACE_PARENT } from '../../protocol/mod.ts';
import type { Address, Clock } from '../../runtime/mod.ts';
import type { Status } from './messages.ts';
import { codeName, OK } from './status.ts';

interface Sent {
  readonly topic: string;
  readonly id: string;
  /** The message's properties, encoded as in the commit log. */
  readonly properties: string;
}

interface Receiver {
  readonly topic: string;
  readonly group: string;
  readonly client: Address;
}

export class MessageSpans {
  readonly #clock: Clock;
  readonly #spans: SpanExport;

  constructor(clock: Clock, spans: SpanExport) {
    this.#clock = clock;
    this.#spans = spans;
  }

  stop(): Promise<void> {
    return this.#spans.stop();
  }

  /** Starts a span that ends when `result` settles. `result` rejects only after a bug. */
  sending(sent: Sent, client: Address, result: Promise<{ readonly status: Status }>): void {
    const { topic, id, properties } = sent;
    if (!properties.includes(TRACE_PARENT) && !properties.includes(PROPERTY.TRACE_CONTEXT)) return;
    const context = this.#spans.admit(parseProperties(properties), 'arrival');
    if (context === undefined) return;
    const end = this.#begin({ operation: 'proxy send', message: { context, topic, id } }, client);
    result.then(
      ({ status }) => end(status === OK ? undefined : codeName(status.code)),
      () => end('internal error'),
    );
  }

  /** Starts spans for the messages in a broker's answer. The spans end when `answered` settles. */
  receiving(
    messages: readonly { readonly properties: Properties }[],
    { topic, group, client }: Receiver,
    answered: Promise<unknown>,
  ): void {
    for (const { properties } of messages) {
      const context = this.#spans.admit(properties, 'later');
      if (context === undefined) continue;
      const message = { context, topic, id: properties.get(PROPERTY.UNIQUE_KEY) };
      const end = this.#begin({ operation: 'proxy receive', message, group }, client);
      answered.then(
        () => end(undefined),
        () => end('the answer has failed'),
      );
    }
  }

  #begin(span: Pick<Span, 'operation' | 'message' | 'group'>, { host, port }: Address) {
    const clock = this.#clock;
    const startMs = clock.wallMs();
    const openedMs = clock.monotonicMs();
    const attributes = { 'client.address': host, 'client.port': port };
    return (error: string | undefined): void => {
      const endMs = startMs + clock.monotonicMs() - openedMs;
      this.#spans.add({ ...span, isRequest: true, startMs, endMs, attributes, error });
    };
  }
}
