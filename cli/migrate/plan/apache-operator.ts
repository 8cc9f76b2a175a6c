/**
 * Reads the resources of Apache's operator, `rocketmq.apache.org/v1alpha1`. The settings of brokers
 * are in a ConfigMap that the Broker mounts; the operator adds names and roles to them.
 */

import { CommandError } from '../../../runtime/command/mod.ts';
import type { Host } from '../../../runtime/config/mod.ts';
import { parseYaml } from '../../../runtime/config/yaml/mod.ts';
import { judgeBroker, settingsIn } from './settings.ts';
import type { Settings, Survey } from './survey.ts';

const GROUP = 'rocketmq.apache.org/';
const COMMON_FILE = 'broker-common.conf';
const COUNT_MAX = 64;
/** Fields that have the same meaning in `pod` of a broker set. */
const POD_FIELDS = ['resources', 'nodeSelector', 'tolerations', 'priorityClassName'];
/** The fields that are copied. Other fields may refer to labels, users or secrets of the old pods. */
const TAKEN_FIELDS = new Map<unknown, readonly string[]>([
  ['NameService', ['size']],
  ['Controller', ['size']],
  ['Broker', ['size', 'replicaPerGroup', 'clusterMode', ...POD_FIELDS]],
]);
const CLAIM_FIELDS = ['storageMode', 'volumeClaimTemplates'];
/** The old way to name a storage class. Kubernetes prefers it to `storageClassName`. */
const CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class';
/** What is copied from the first claim, or has no meaning in the new cluster. */
const TAKEN_OF_CLAIM = [
  'apiVersion',
  'kind',
  'metadata.name',
  `metadata.annotations.${CLASS_ANNOTATION}`,
  'spec.storageClassName',
  'spec.resources.requests.storage',
];
/** The claims of the new cluster have these values anyway. */
const USUAL_OF_CLAIM = ['spec.accessModes=["ReadWriteOnce"]', 'spec.volumeMode="Filesystem"'];

/** `files` has the text of each file, by its name. */
export function surveyResources(survey: Survey, files: Settings, host: Host): void {
  const objects = [...files].flatMap(([file, text]) => objectsIn(file, text));
  const theirs = objects.filter((one) => textAt(one, 'apiVersion').startsWith(GROUP));
  if (theirs.length === 0) {
    const names = [...files.keys()].join(', ');
    const expected = `a Broker, NameService or Controller of ${GROUP}v1alpha1`;
    throw new CommandError('Refused', `Cannot use ${names}: expected ${expected}`);
  }
  for (const object of theirs) {
    const kind = at(object, 'kind');
    addLeftFields(survey, object);
    if (kind === 'NameService') survey.counts.nameServers += countOf(object, 'size');
    else if (kind === 'Controller') survey.counts.controllers += countOf(object, 'size');
    else if (kind === 'Broker') addBrokers(survey, object, commonOf(survey, object, objects), host);
    else survey.add('differs', subjectOf(object), 'Gantry has no such kind');
  }
}

function objectsIn(file: string, text: string): unknown[] {
  const { documents, lines } = parseYaml(text);
  return documents.flatMap((document) => {
    const [error] = document.errors;
    if (error === undefined) {
      const object: unknown = document.toJS();
      return listAt(object, 'items') ?? [object];
    }
    // Omit the library's message, because it quotes the line, which may contain a password.
    const place = `${file}:${lines.linePos(error.pos[0]).line}`;
    throw new CommandError('Refused', `Cannot read ${place}: expected YAML (${error.code})`);
  });
}

function addLeftFields(survey: Survey, object: unknown): void {
  const kind = at(object, 'kind');
  const taken = TAKEN_FIELDS.get(kind);
  if (taken === undefined) return;
  const hasClaims = kind === 'Broker' && 'storage' in placementOf(object);
  const left = Object.keys(at(object, 'spec') ?? {}).filter(
    (field) => !taken.includes(field) && !(hasClaims && CLAIM_FIELDS.includes(field)),
  );
  if (hasClaims) left.push(...leftOfClaims(object));
  for (const field of ['labels', 'annotations']) {
    const names = Object.keys(at(object, 'metadata', field) ?? {});
    const hasOwn = names.some((name) => !name.startsWith('kubectl.kubernetes.io/'));
    if (hasOwn) left.push(`metadata.${field}`);
  }
  if (left.length === 0) return;
  survey.add('differs', subjectOf(object), `not in the manifest: ${left.join(', ')}`);
}

function leftOfClaims(broker: unknown): string[] {
  const [first = {}, ...others] = listAt(broker, 'spec', 'volumeClaimTemplates') ?? [];
  const left = leavesOf(first, [])
    .filter(([path]) => !TAKEN_OF_CLAIM.includes(path))
    .filter(([path, value]) => !USUAL_OF_CLAIM.includes(`${path}=${JSON.stringify(value)}`));
  return [
    ...left.map(([path]) => `volumeClaimTemplates[0].${path}`),
    ...others.map((_, index) => `volumeClaimTemplates[${index + 1}]`),
  ];
}

/** The values that are not blocks, with their paths. No field of a claim is deeper than four levels. */
function leavesOf(value: unknown, path: readonly string[]): (readonly [string, unknown])[] {
  if (value === null) return [];
  if (typeof value !== 'object' || Array.isArray(value) || path.length === 4) {
    return [[path.join('.'), value]];
  }
  return Object.entries(value).flatMap(([name, inner]) => leavesOf(inner, [...path, name]));
}

function commonOf(survey: Survey, broker: unknown, objects: readonly unknown[]): Settings {
  const mounted = listAt(broker, 'spec', 'volumes')?.map((one) => at(one, 'configMap', 'name'));
  const text = objects
    .filter((one) => at(one, 'kind') === 'ConfigMap')
    .filter((one) => mounted?.includes(at(one, 'metadata', 'name')))
    .map((one) => at(one, 'data', COMMON_FILE))
    .find((one) => typeof one === 'string');
  if (text !== undefined) return settingsIn(survey, subjectOf(broker), text);
  const advice = `give -f also the ConfigMap with ${COMMON_FILE}`;
  survey.add('differs', subjectOf(broker), `its settings were not checked: ${advice}`);
  return new Map();
}

function addBrokers(survey: Survey, broker: unknown, common: Settings, host: Host): void {
  const subject = subjectOf(broker);
  const name = textAt(broker, 'metadata', 'name');
  if (!at(broker, 'metadata', 'name')) {
    throw new CommandError('Refused', 'Cannot use a Broker: it has no metadata.name');
  }
  const isElected = at(broker, 'spec', 'clusterMode') === 'CONTROLLER';
  const more = { isInContainer: false, placement: placementOf(broker) };
  for (let group = 0; group < countOf(broker, 'size'); group++) {
    for (let id = 0; id <= countOf(broker, 'replicaPerGroup'); id++) {
      const added = {
        brokerClusterName: name,
        brokerName: `${name}-${group}`,
        brokerId: String(id),
        ...(id > 0 && { brokerRole: 'SLAVE' }),
        ...(isElected && { enableControllerMode: 'true', controllerAddr: 'controller:9878' }),
      };
      const settings = new Map([...common, ...Object.entries(added)]);
      judgeBroker(survey, { subject, settings, host, isReplaced: true }, more);
    }
  }
}

function placementOf(broker: unknown): Record<string, unknown> {
  const pod = Object.fromEntries(POD_FIELDS.map((field) => [field, at(broker, 'spec', field)]));
  const claim = listAt(broker, 'spec', 'volumeClaimTemplates')?.[0];
  const hasClaims = at(broker, 'spec', 'storageMode') === 'StorageClass';
  const storage = {
    size: at(claim, 'spec', 'resources', 'requests', 'storage'),
    storageClassName:
      at(claim, 'metadata', 'annotations', CLASS_ANNOTATION) ??
      at(claim, 'spec', 'storageClassName'),
  };
  return { pod, ...(hasClaims && { storage }) };
}

function countOf(object: unknown, field: string): number {
  const count = at(object, 'spec', field) ?? 0;
  if (Number.isInteger(count) && Number(count) >= 0 && Number(count) <= COUNT_MAX) {
    return Number(count);
  }
  const problem = `spec.${field} is ${JSON.stringify(count)}, expected 0 to ${COUNT_MAX}`;
  throw new CommandError('Refused', `Cannot use ${subjectOf(object)}: ${problem}`);
}

function subjectOf(object: unknown): string {
  return `${textAt(object, 'kind')} ${textAt(object, 'metadata', 'name')}`;
}

function textAt(value: unknown, ...path: string[]): string {
  const found = at(value, ...path);
  return typeof found === 'string' ? found : JSON.stringify(found ?? null);
}

function listAt(value: unknown, ...path: string[]): unknown[] | undefined {
  const list = at(value, ...path);
  return Array.isArray(list) ? list : undefined;
}

function at(value: unknown, ...path: string[]): unknown {
  return path.reduce((inner, name) => (inner as Record<string, unknown> | null)?.[name], value);
}
