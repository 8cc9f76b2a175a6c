/** `kubectl gantry status`: first whether a cluster serves, then what people have to do. */

import { DASHBOARD_PORT } from '../../manifest/mod.ts';
import {
  type ClusterView,
  clusterView,
  type Kubectl,
  listClusters,
  livenessText,
  NO_CLUSTER,
  OperatorLeases,
  requireCluster,
} from '../kubectl/mod.ts';
import { type OutputForm, print, printJson } from '../output.ts';
import { table } from '../table.ts';

export interface StatusOptions {
  readonly output: OutputForm;
  readonly allNamespaces?: boolean | undefined;
}

export async function status(
  kubectl: Kubectl,
  name: string | undefined,
  options: StatusOptions,
): Promise<void> {
  const everywhere = options.allNamespaces === true ? ['--all-namespaces'] : [];
  const clusters =
    name === undefined
      ? await listClusters(kubectl, everywhere)
      : [await requireCluster(kubectl, name)];
  const leases = new OperatorLeases(kubectl);
  const views = await Promise.all(
    clusters.map(async (live) => clusterView(live, await leases.of(live.cluster))),
  );
  if (options.output === 'json') printJson(views);
  else if (views.length === 0) print(NO_CLUSTER);
  else print(views.map((view) => clusterText(view, Date.now())).join('\n\n\n'));
}

const SERVES: Readonly<Record<ClusterView['serves'], string>> = {
  Yes: 'serves',
  Partly: 'SERVES ONLY PARTLY',
  Unknown: 'MAY SERVE, BUT DOES NOT ANSWER THE OPERATOR',
  No: 'DOES NOT SERVE',
};

export function clusterText(view: ClusterView, nowMs: number): string {
  const { notReady, needsAction, waitingUpgrade } = view;
  const work = workText(view);
  return [
    [...warnings(view, nowMs), headline(view)].join('\n'),
    section('Needs a person', needsAction),
    section('Not ready', without(notReady, `${needsAction}\n${work}`)),
    section('At risk', view.atRisk),
    section('Node drains wait', view.blockedEvictions.join('\n')),
    section('Upgrade waits', waitingUpgrade),
    section('Under way', work),
    componentTable(view),
    groupTable(view),
    endpointTable(view),
    section('Dashboard', dashboardText(view)),
  ]
    .filter((part) => part !== '')
    .join('\n\n');
}

function headline(view: ClusterView): string {
  const { namespace, name, groups, readyGroups, version, phase } = view;
  const release = version === null ? '' : `, version ${version}`;
  const state = phase === null || phase === 'Ready' ? '' : ` (${phase})`;
  const what = `${readyGroups} of ${groups} broker groups ${view.serves === 'Unknown' ? 'are known to ' : ''}take messages`;
  return `${namespace}/${name} ${SERVES[view.serves]}${state}: ${what}${release}`;
}

function warnings({ operator, paused }: ClusterView, nowMs: number): string[] {
  const life = livenessText(operator, nowMs);
  const mark = operator.state === 'Gone' ? 'THIS STATUS IS OLD' : 'Of this status';
  return [
    ...(life === undefined ? [] : [`${mark}: ${life}`]),
    ...(paused ? ['PAUSED: nothing is changed until `resume`'] : []),
  ];
}

function section(heading: string, text: string | null): string {
  if (text === null || text === '') return '';
  return `${heading}:\n${text.replaceAll(/^/gm, '  ')}`;
}

/** Drops the lines that are already in `shown`, because a problem often fits several sections. */
function without(text: string | null, shown: string): string {
  const lines = text?.split('\n') ?? [];
  return lines.filter((line) => !shown.includes(line)).join('\n');
}

function workText({ work }: ClusterView): string {
  return work
    .flatMap(({ component, message, gates }) => [
      `${component}: ${message}`,
      ...gates.map(({ name, opens }) => `  waits for ${name}: ${opens}`),
    ])
    .join('\n');
}

function componentTable({ components }: ClusterView): string {
  const rows = components.map(({ kind, name, phase, readyPods, wantedPods, version }) => [
    `${kind}/${name}`,
    phase ?? '-',
    `${readyPods} of ${wantedPods}`,
    version ?? '-',
  ]);
  return rows.length === 0 ? '' : table(['COMPONENT', 'PHASE', 'READY PODS', 'VERSION'], rows);
}

function groupTable({ brokerGroups }: ClusterView): string {
  const rows = brokerGroups.map(({ name, phase, master, silent, inSync, brokers }) => [
    name,
    phase ?? '-',
    master ?? (silent.length > 0 ? 'UNKNOWN' : 'NONE'),
    `${inSync ?? '?'} of ${brokers}`,
  ]);
  return rows.length === 0 ? '' : table(['BROKER GROUP', 'PHASE', 'MASTER', 'IN SYNC'], rows);
}

function endpointTable({ proxyEndpoints }: ClusterView): string {
  const rows = proxyEndpoints.map(({ name, address }) => [name, address]);
  return rows.length === 0 ? '' : table(['ENDPOINT', 'ADDRESS'], rows);
}

function dashboardText({ dashboard, namespace }: ClusterView): string {
  const { message, url, serviceName, adminSecretName } = dashboard ?? {};
  const kubectl = `kubectl -n ${namespace}`;
  const lines = [
    message && `NOT READY: ${message}`,
    url && `address:           ${url}`,
    serviceName &&
      `from this machine: ${kubectl} port-forward service/${serviceName} ${DASHBOARD_PORT}`,
    adminSecretName &&
      `password of admin: ${kubectl} get secret ${adminSecretName} -o jsonpath='{.data.password}' | base64 -d`,
  ];
  return lines.filter((line) => line !== undefined).join('\n');
}
