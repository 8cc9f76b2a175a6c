/**
 * A real Prometheus server for a cluster in a `World`, with the PodMonitor and the PrometheusRule
 * that the operator has made. This file does the work of the Prometheus operator. It also lists the
 * pods, because Debian's Prometheus cannot ask Kubernetes for them.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse, stringify } from 'yaml';
import { selectorText } from '../../../manifest/mod.ts';
import { root } from '../../../tools/tree.ts';
import { Running } from '../../processes/running.ts';
import { run } from '../api-server.ts';
import type { KubeObject } from '../kube-api.ts';
import { until } from '../until.ts';
import type { World } from '../world.ts';

const ADDRESS = '127.0.39.1:9090';
const DISCOVERY_MS = 500;

export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export interface PrometheusOptions {
  readonly namespace: string;
  readonly name: string;
  /** How many seconds an alert waits for each minute of its `for`. Nothing else is changed. */
  readonly secondsInMinute: number;
}

interface Group {
  readonly name: string;
  readonly rules: readonly { readonly for?: string }[];
}

interface Monitor {
  readonly selector: { readonly matchLabels: Readonly<Record<string, string>> };
  readonly podMetricsEndpoints: readonly [
    {
      readonly port: string;
      readonly relabelings: readonly { sourceLabels: string[]; targetLabel: string }[];
    },
  ];
}

export class Prometheus implements AsyncDisposable {
  readonly #process: Running;
  readonly #discovery: Promise<void>;
  #isOver = false;

  private constructor(process: Running, discover: () => Promise<void>) {
    this.#process = process;
    this.#discovery = this.#repeat(discover);
  }

  static async start(world: World, options: PrometheusOptions): Promise<Prometheus> {
    const { namespace, name, secondsInMinute } = options;
    const program = (await run(join(root, 'tools/prometheus'), [])).trim();
    const specOf = async (plural: string): Promise<unknown> => {
      const path = `/apis/monitoring.coreos.com/v1/namespaces/${namespace}/${plural}/${name}`;
      return (await world.api.read(path))['spec'];
    };
    const monitor = (await specOf('podmonitors')) as Monitor;
    const { groups } = (await specOf('prometheusrules')) as { groups: Group[] };
    const chart = readFileSync(join(root, 'charts/gantry-operator/files/rules.yaml'), 'utf8');
    const all = [...groups, ...(parse(chart) as { groups: Group[] }).groups];
    const file = (base: string): string => join(world.scratch.path, base);
    const rules = all.map((group) => withShorterWaits(group, secondsInMinute));
    writeFileSync(file('rules.yaml'), stringify({ groups: rules }));
    writeFileSync(file('prometheus.yaml'), stringify(configOf(world, monitor, namespace)));
    const process = new Running([
      program,
      `--config.file=${file('prometheus.yaml')}`,
      `--storage.tsdb.path=${file('prometheus')}`,
      `--web.listen-address=${ADDRESS}`,
    ]);
    await process.seen(/Server is ready/);
    return new Prometheus(process, async () => {
      const selector = encodeURIComponent(selectorText(monitor.selector.matchLabels));
      const path = `/api/v1/namespaces/${namespace}/pods?labelSelector=${selector}`;
      const targets = (await world.api.list(path)).flatMap((pod) => targetOf(pod, monitor));
      writeFileSync(file('pods.new'), JSON.stringify(targets));
      renameSync(file('pods.new'), file('pods.json'));
    });
  }

  async query(expr: string): Promise<Sample[]> {
    const { result } = await this.#ask<{
      result: { metric: Sample['labels']; value: [number, string] }[];
    }>('query', { query: expr });
    return result.map(({ metric, value }) => ({ labels: metric, value: Number(value[1]) }));
  }

  /** The only value of `expr` in each second since `fromMs`; undefined where it had none. */
  async history(expr: string, fromMs: number): Promise<(number | undefined)[]> {
    const [start, end] = [Math.ceil(fromMs / 1000), Math.floor(Date.now() / 1000)];
    const range = { query: expr, start: String(start), end: String(end), step: '1' };
    const { result } = await this.#ask<{ result: { values: [number, string][] }[] }>(
      'query_range',
      range,
    );
    const values = new Map(result[0]?.values.map(([at, value]) => [at, Number(value)]));
    return Array.from({ length: end - start + 1 }, (_, second) => values.get(start + second));
  }

  /** Resolves when `expr` has exactly this one value. */
  async untilValue(expr: string, wanted: number): Promise<void> {
    let last: Sample[] = [];
    await until(
      async () => {
        last = await this.query(expr);
        return last.length === 1 && last[0]?.value === wanted;
      },
      () => `${expr} is not ${wanted}: ${JSON.stringify(last)}`,
    );
  }

  /** The names of the alerts that fire now, or that have fired at any time since `fromMs`. */
  async firing(fromMs?: number): Promise<string[]> {
    const now = 'ALERTS{alertstate="firing"}';
    const series =
      fromMs === undefined ? now : `max_over_time(${now}[${Date.now() - fromMs + 1}ms])`;
    const samples = await this.query(`max by (alertname) (${series})`);
    return samples.map(({ labels }) => labels['alertname'] ?? '').toSorted();
  }

  /** Each rule with the result of its last evaluation: `ok`, or the error. */
  async rules(): Promise<{ name: string; health: string }[]> {
    const { groups } = await this.#ask<{
      groups: { rules: { name: string; health: string; lastError?: string }[] }[];
    }>('rules', {});
    return groups
      .flatMap(({ rules }) => rules)
      .map(({ name, health, lastError }) => ({ name, health: lastError ?? health }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await this.#process.stop();
    await this.#discovery;
  }

  async #repeat(discover: () => Promise<void>): Promise<void> {
    while (!this.#isOver) {
      await discover();
      await sleep(DISCOVERY_MS);
    }
  }

  async #ask<Data>(path: string, fields: Record<string, string>): Promise<Data> {
    const search = new URLSearchParams(fields).toString();
    const answer = await fetch(`http://${ADDRESS}/api/v1/${path}?${search}`);
    const { data, error } = (await answer.json()) as { data: Data; error?: string };
    if (error !== undefined) throw new Error(`Cannot ask for ${JSON.stringify(fields)}: ${error}`);
    return data;
  }
}

function withShorterWaits({ name, rules }: Group, secondsInMinute: number): Group {
  const shorter = (wait: string): string =>
    wait.replace(/^(\d+)m$/, (_all, minutes: string) => `${Number(minutes) * secondsInMinute}s`);
  return {
    name,
    rules: rules.map((rule) =>
      rule.for === undefined ? rule : { ...rule, for: shorter(rule.for) },
    ),
  };
}

function configOf(world: World, monitor: Monitor, namespace: string): object {
  const [{ relabelings }] = monitor.podMetricsEndpoints;
  const labels = { namespace, pod: 'gantry-operator-0', component: 'operator' };
  return {
    global: { scrape_interval: '2s', scrape_timeout: '2s', evaluation_interval: '1s' },
    rule_files: ['rules.yaml'],
    scrape_configs: [
      {
        job_name: 'cluster',
        file_sd_configs: [{ files: ['pods.json'], refresh_interval: '1s' }],
        relabel_configs: relabelings.map(({ sourceLabels, targetLabel }) => ({
          source_labels: sourceLabels,
          target_label: targetLabel,
        })),
      },
      { job_name: 'operator', static_configs: [{ targets: [world.operator.management], labels }] },
    ],
  };
}

/** As Prometheus finds a pod in Kubernetes; nothing while it has no address. */
function targetOf({ metadata, spec, status }: KubeObject, monitor: Monitor): object[] {
  const [{ port: name }] = monitor.podMetricsEndpoints;
  const ports = spec.containers[0].ports as { name: string; containerPort: number }[];
  const port = ports.find((one) => one.name === name)?.containerPort;
  const host = status?.podIP as string | undefined;
  if (host === undefined || port === undefined) return [];
  const meta = Object.entries(metadata.labels ?? {}).map(
    ([label, value]) =>
      [`__meta_kubernetes_pod_label_${label.replaceAll(/\W/g, '_')}`, value] as const,
  );
  const labels = { namespace: metadata.namespace, pod: metadata.name, ...Object.fromEntries(meta) };
  return [{ targets: [`${host}:${port}`], labels }];
}
