/**
 * Writes a folder with the data that a maintainer needs to diagnose a
 * problem. It never reads Secrets, and `redaction.ts` removes other possible secrets.
 */

import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { annotations, labels, MANAGED_BY } from '../../../manifest/mod.ts';
import { CommandError, ownVersion } from '../../../runtime/command/mod.ts';
import { formatYaml } from '../../../runtime/config/yaml/mod.ts';
import { isBrokerSet } from '../cluster-view.ts';
import type { Kubectl } from '../kubectl.ts';
import {
  containerOf,
  type KubeObject,
  type LiveCluster,
  listObjects,
  listPods,
  type PodObject,
  podsOf,
  requireCluster,
} from '../objects.ts';
import { redact, redactText } from './redaction.ts';

/** The resources that the operator creates. Each gets its own file in the report. */
const RENDERED = [
  'statefulsets',
  'deployments',
  'pods',
  'services',
  'configmaps',
  'poddisruptionbudgets',
];

const ENTITIES = {
  'topics and groups': 'topics.gantrymq.io,consumergroups.gantrymq.io',
  tenants: 'tenants.gantrymq.io',
};

const LOG_LINES_MAX = 20_000;

interface Report {
  readonly kubectl: Kubectl;
  readonly live: LiveCluster;
  readonly folder: ReportFolder;
}

export async function collectReport(
  kubectl: Kubectl,
  name: string,
  path: string | undefined,
): Promise<ReportFolder> {
  const live = await requireCluster(kubectl, name);
  const time = new Date().toISOString().slice(0, 19).replaceAll(':', '-');
  const folder = new ReportFolder(path ?? `gantry-report-${name}-${time}`);
  const it = { kubectl, live, folder };
  folder.writeObjects('cluster.yaml', 'the cluster and its components', [
    live.cluster,
    ...live.components,
  ]);
  await folder.collect('versions', () => addVersions(it));
  for (const [what, kinds] of Object.entries(ENTITIES)) {
    await folder.collect(what, () => addEntities(it, what, kinds));
  }
  for (const plural of RENDERED) {
    await folder.collect(plural, async () => {
      const objects = await listObjects(kubectl, [plural, podsOf(name)]);
      folder.writeObjects(`${plural}.yaml`, plural, objects);
    });
  }
  await folder.collect('claims', () => addClaims(it));
  await folder.collect('events', () => addEvents(it));
  await folder.collect('logs', async () => addLogs(it, await listPods(kubectl, name)));
  await folder.collect('operator', () => addOperator(it));
  folder.finish();
  return folder;
}

async function addVersions({ kubectl, folder }: Report): Promise<void> {
  const versions = JSON.parse(await kubectl.run(['version', '--output=json'])) as object;
  folder.writeObjects('versions.yaml', 'versions', [{ plugin: ownVersion(), ...versions }]);
}

interface Entity extends KubeObject {
  readonly spec?: { readonly clusterRef?: { readonly name?: string } };
}

async function addEntities(
  { kubectl, live, folder }: Report,
  what: string,
  kinds: string,
): Promise<void> {
  const all = await listObjects<Entity>(kubectl, [kinds]);
  const own = all.filter(({ spec }) => spec?.clusterRef?.name === live.cluster.metadata.name);
  folder.writeObjects(`${what.replaceAll(' ', '-')}.yaml`, what, own);
}

/** Adds the cluster's claims. Claims outlive their cluster, so they lack the cluster's label. */
async function addClaims({ kubectl, live, folder }: Report): Promise<void> {
  const selector = `--selector=${labels.managedBy.name}=${MANAGED_BY}`;
  const all = await listObjects<KubeObject>(kubectl, ['persistentvolumeclaims', selector]);
  const names = live.components.map(({ metadata }) => metadata.name);
  const own = all.filter(({ metadata }) =>
    names.includes(metadata.labels?.[labels.instance.name] ?? ''),
  );
  folder.writeObjects('claims.yaml', 'claims', own);
}

async function addEvents({ kubectl, live, folder }: Report): Promise<void> {
  const events = await listObjects<EventObject>(kubectl, ['events']);
  const prefixes = live.components.flatMap((one) =>
    isBrokerSet(one) ? (one.spec.groupPrefix ?? []) : [],
  );
  const names = [live.cluster, ...live.components].map(({ metadata }) => metadata.name);
  names.push(...prefixes);
  folder.writeText('events.txt', 'events', eventsText(events, names));
}

async function addLogs(
  { kubectl, folder }: Report,
  pods: readonly PodObject[],
  place: { readonly container?: string; readonly namespace?: string } = {},
): Promise<void> {
  for (const pod of pods) {
    const { name } = pod.metadata;
    const container = place.container ?? containerOf(pod);
    const within = place.namespace === undefined ? [] : [`--namespace=${place.namespace}`];
    const args = ['logs', name, `--container=${container}`, `--tail=${LOG_LINES_MAX}`, ...within];
    const restarts = pod.status?.containerStatuses?.find((one) => one.name === container);
    await folder.collect(`log of ${name}`, async () => {
      folder.writeText(`logs/${name}.log`, 'log', await kubectl.run(args));
    });
    if ((restarts?.restartCount ?? 0) === 0) continue;
    await folder.collect(`log of ${name} before its restart`, async () => {
      const text = await kubectl.run([...args, '--previous']);
      folder.writeText(`logs/${name}.before-restart.log`, 'log before its restart', text);
    });
  }
}

/** Adds the operator's data. This may fail, because the user may not have access to its namespace. */
async function addOperator(it: Report): Promise<void> {
  const { kubectl, live, folder } = it;
  const lease = live.cluster.metadata.annotations?.[annotations.operator.name] ?? '';
  const [namespace = '', name = ''] = lease.split('/');
  if (name === '') {
    folder.contents.push('NOT COLLECTED: operator: the cluster does not say which one it has');
    return;
  }
  const within = `--namespace=${namespace}`;
  const leases = await listObjects<KubeObject>(kubectl, ['leases.coordination.k8s.io', within]);
  folder.writeObjects(
    'operator/lease.yaml',
    'lease of the operator',
    leases.filter(({ metadata }) => metadata.name === name),
  );
  const selector = `--selector=${labels.partOf.name}=gantry,${labels.component.name}=operator`;
  const pods = await listObjects<PodObject>(kubectl, ['pods', selector, within]);
  folder.writeObjects('operator/pods.yaml', 'pods of the operator', pods);
  await addLogs(it, pods, { container: 'operator', namespace });
}

interface EventObject extends KubeObject {
  readonly involvedObject: { readonly kind?: string; readonly name?: string };
  readonly type?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly count?: number;
  readonly eventTime?: string | null;
  readonly lastTimestamp?: string | null;
  readonly series?: { readonly count?: number; readonly lastObservedTime?: string };
}

/** Formats the events of objects whose names start with one of `names`, ignoring a prefix `data-`. */
function eventsText(events: readonly EventObject[], names: readonly string[]): string {
  return events
    .filter(({ involvedObject: { name = '' } }) => {
      const own = name.replace(/^data-/, '');
      return names.some((one) => own === one || own.startsWith(`${one}-`));
    })
    .map((event) => ({ ...event, time: timeOf(event) }))
    .toSorted((one, other) => one.time.localeCompare(other.time))
    .map((event) => {
      const { time, type, reason, involvedObject, message = '', count, series } = event;
      const times = series?.count ?? count ?? 1;
      const repeated = times > 1 ? ` (${times} times)` : '';
      const object = `${involvedObject.kind}/${involvedObject.name}`;
      return `${time} ${type} ${reason} ${object}${repeated}: ${message.replaceAll('\n', ' | ')}\n`;
    })
    .join('');
}

function timeOf({ series, lastTimestamp, eventTime }: EventObject): string {
  const time = series?.lastObservedTime ?? lastTimestamp ?? eventTime;
  const date = new Date(time ?? 0);
  return Number.isNaN(date.getTime()) ? '-' : date.toISOString();
}

/** The folder of a report. Every text goes through the redaction before it is written. */
class ReportFolder {
  readonly path: string;
  /** What was written, and what could not be collected. */
  readonly contents: string[] = [];

  constructor(path: string) {
    this.path = path;
    try {
      // Other users of this machine must not read the logs.
      mkdirSync(path, { recursive: true, mode: 0o700 });
      if (readdirSync(path).length === 0) return;
    } catch (cause) {
      const { message } = cause as Error;
      throw new CommandError('Failed', `Cannot write to ${path}: ${message}`, { cause });
    }
    throw new CommandError('Usage', `${path} is not empty: name a new folder with --folder`);
  }

  writeObjects(file: string, what: string, objects: readonly unknown[]): void {
    const text = objects
      .map((object) => formatYaml(redact(object), { lineWidth: 0 }))
      .join('---\n');
    this.#write(file, `${what}: ${objects.length}`, text);
  }

  writeText(file: string, what: string, text: string): void {
    const lines = text === '' ? 0 : text.trimEnd().split('\n').length;
    this.#write(file, `${what}: ${lines} lines`, redactText(text));
  }

  /** Runs one step of the collection. A failure is only noted, because a partial report still helps. */
  async collect(what: string, step: () => Promise<void>): Promise<void> {
    try {
      await step();
    } catch (error) {
      if (!(error instanceof CommandError) || error.exit === 'Unavailable') throw error;
      const [why = ''] = error.message.split('\n', 1);
      this.contents.push(`NOT COLLECTED: ${what}: ${redactText(why)}`);
    }
  }

  finish(): void {
    writeFileSync(join(this.path, 'contents.txt'), `${this.contents.join('\n')}\n`, FILE);
  }

  #write(file: string, what: string, text: string): void {
    const path = join(this.path, file);
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(path, text, FILE);
    this.contents.push(`${file}  ${what}`);
  }
}

const FILE = { mode: 0o600, flag: 'wx' } as const;
