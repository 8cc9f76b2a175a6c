/**
 * The messages of all features carry trace contexts, and the collector is often frozen or down. Their
 * own models check that this harms nothing. Only sampled traces get spans.
 */
import { formatProperty, javaHash } from '../../../../protocol/mod.ts';
import { SimulatedCollector, traceParentOf } from '../../clusters/collector.ts';
import type { GroupClient } from '../group-client.ts';
import type { Stage } from '../stage.ts';
import { type Connect, type Model, repeat } from './model.ts';

export const TRACING = ['tracingTarget=http://collector:4317', 'tracingSpansPerSecond=40'];
const OUTAGE_MS = 1500;

export class TracingModel implements Model {
  /** The spans that have arrived. */
  worked = 0;
  isSending = true;
  readonly #stage: Stage;
  readonly #collector: SimulatedCollector;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#collector = new SimulatedCollector(stage.cluster.simulation.host('collector'));
  }

  /** A message that is sent again has the same context. Traces with odd numbers are sampled. */
  equip(client: GroupClient): void {
    const send = client.attemptSend.bind(client);
    client.attemptSend = (topic, body, fields) => {
      const number = 2 + (javaHash(body.toString('latin1').slice(0, 40)) >>> 0);
      const context = formatProperty('traceparent', traceParentOf(number, `0${number % 2}`));
      return send(topic, body, {
        ...fields,
        properties: `${context}${fields['properties'] ?? ''}`,
      });
    };
  }

  start(connect: Connect): void {
    const { simulation } = this.#stage.cluster;
    const { host } = this.#collector;
    void repeat(connect(), 200, () => {
      this.#checkSpans();
      if (!host.isRunning || host.isPaused || !simulation.prng.chance(1, 20)) {
        return Promise.resolve();
      }
      const outageMs = simulation.prng.between(100, OUTAGE_MS);
      if (simulation.prng.chance(1, 2)) host.pause(outageMs);
      else {
        host.kill();
        simulation.after(outageMs, () => host.restart());
      }
      return Promise.resolve();
    });
  }

  #checkSpans(): void {
    for (const { name, parentId, traceId } of this.#collector.spans.splice(0)) {
      const isSampled = Number.parseInt(parentId, 16) % 2 === 1 && traceId === parentId + parentId;
      if (!isSampled) this.#stage.complain(`the span "${name}" is in no sampled trace`);
      this.worked++;
    }
  }
}
