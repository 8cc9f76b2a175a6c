/** Suggests what to try with a new cluster. Each step can be pasted into a shell. */

import type { ClusterStatus } from '../../local/mod.ts';
import { DEFAULT_NAME_SERVER, hint } from '../../runtime/command/mod.ts';

export interface UpArguments {
  readonly file?: string | undefined;
  readonly name?: string | undefined;
  readonly state: string;
  /** If there are two sites, the name by which other commands know this site. */
  readonly site?: string | undefined;
}

export function nextSteps(
  { nameServers, pods }: Pick<ClusterStatus, 'nameServers' | 'pods'>,
  { file, site, ...given }: UpArguments,
  hasTls?: boolean,
): string {
  const cluster = { ...given, name: site ?? given.name };
  const [nameServer = ''] = nameServers;
  const nameServerOption = nameServer === DEFAULT_NAME_SERVER ? '' : ` --nameserver ${nameServer}`;
  const fileOption = file === undefined ? '' : ` -f ${file}`;
  const found = pods.find(({ master }) => master) ?? pods.find(({ role }) => role === 'broker');
  const broker = found?.name;
  const stopped = pods.find(({ state }) => state === 'stopped')?.name;
  const proxies = pods.filter(({ role }) => role === 'proxy').map(({ address }) => address);
  const steps: (readonly [string, string])[] = [
    ...pods
      .filter(({ role }) => role === 'dashboard')
      .map(({ address }) => ['dashboard', `http://${address}/`] as const),
    ['send', hint(`admin send -n ${nameServer} --topic Hello --body hi`)],
    ['consume', hint(`admin consume -n ${nameServer} --topic Hello`)],
    ...(proxies.length === 0 ? [] : [['gRPC endpoints', proxies.join(' or ')] as const]),
    ['from Java', `producer.setNamesrvAddr("${nameServers.join(';')}");`],
    ...metricsSteps(found ?? pods[0], hasTls),
    ...(broker === undefined ? [] : [['try a failure', hint(`kill ${broker}`, cluster)] as const]),
    ...(stopped === undefined
      ? []
      : [['start what is stopped', hint(`start ${stopped}`, cluster)] as const]),
    ['stop, keeping the data', hint('down', cluster)],
    ['start again', hint(`up${fileOption}${nameServerOption}`, given)],
  ];
  const width = Math.max(...steps.map(([what]) => what.length));
  return steps.map(([what, how]) => `${what.padEnd(width)}  ${how}`).join('\n');
}

function metricsSteps(pod: ClusterStatus['pods'][number] | undefined, hasTls = false) {
  const start = hasTls ? 'curl --insecure https' : 'curl http';
  return pod === undefined ? [] : [['metrics', `${start}://${pod.management}/metrics`] as const];
}
