/**
 * Makes `crds/`: the kinds of manifest/ in the form that the API server needs. This is a structural
 * schema: every property has a type, pruning removes unknown fields from closed blocks, patterns of
 * keys and rules across fields are in CEL, and lists have their keys. Keywords that only our own
 * checks need (`expected`, `additionalProperties: false`) are left out. ADR 76 explains the two
 * versions.
 */

import {
  API_VERSION,
  API_VERSIONS,
  admissionRule,
  type Definition,
  definitions,
  type KindName,
  kinds,
  OLDEST_API_VERSION,
  type StatedRule,
} from '../manifest/mod.ts';
import { formatYaml } from '../runtime/config/yaml/mod.ts';
import type { Source } from './architecture.ts';

type Json = Readonly<Record<string, unknown>>;

const GROUP = 'gantrymq.io';
const RULES = 'x-kubernetes-validations';
const NOTICE = '# Made by `npm run generate` from manifest/kinds: change that.\n';

/** Every file of `crds/`. */
export function crdFiles(): Source[] {
  return crds().map((crd) => ({
    path: `crds/${crd.spec.names.plural}.yaml`,
    // Each text stays on one line, because a folded rule cannot be searched for.
    text: NOTICE + formatYaml(crd, { lineWidth: 0 }),
  }));
}

/** Every CustomResourceDefinition. */
export function crds() {
  return Object.entries(definitions).map(([kind, definition]) =>
    crdOf(kind as KindName, definition),
  );
}

function crdOf(kind: KindName, { plural, shortName, doc, columns, scale }: Definition) {
  const schema = objectSchema(kind, doc);
  // With all descriptions twice, a CRD would be too large for the annotation of `kubectl apply`.
  const shortSchema = {
    ...withoutDescriptions(schema),
    description: `${doc} The fields are those of ${API_VERSION}, which describes them.`,
  };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${GROUP}` },
    spec: {
      group: GROUP,
      scope: 'Namespaced',
      names: {
        kind,
        listKind: `${kind}List`,
        plural,
        singular: kind.toLowerCase(),
        shortNames: [shortName],
        categories: ['rocketmq'],
      },
      versions: API_VERSIONS.map((version) => ({
        name: version.slice(GROUP.length + 1),
        served: true,
        // Once objects may be stored in a newer version, the CRDs of older releases are refused.
        storage: version === OLDEST_API_VERSION,
        additionalPrinterColumns: columns,
        subresources: { status: {}, ...(scale === undefined ? {} : { scale }) },
        schema: { openAPIV3Schema: version === API_VERSION ? schema : shortSchema },
      })),
    },
  };
}

function withoutDescriptions(schema: Json): Json {
  // A field with the name `description` has a schema as its value, and stays.
  const text = JSON.stringify(schema, (key, value: unknown) =>
    key === 'description' && typeof value === 'string' ? undefined : value,
  );
  return JSON.parse(text) as Json;
}

/**
 * The status of an object that the operator has not seen yet. Tools that follow kstatus, such as
 * Flux, take an object without a status for one that is ready.
 */
const UNSEEN = { observedGeneration: -1 };

function objectSchema(kind: KindName, doc: string): Json {
  const { schema, status, rules, transitions, admissions } = kinds[kind];
  const { spec, metadata } = propertiesOf(schema);
  const { name } = propertiesOf(metadata);
  const all: StatedRule[] = [...rules, ...transitions, ...admissions.map(admissionRule)];
  const atRoot = all.filter(({ at }) => at === 'root');
  const inSpec = all.filter(({ at }) => at !== 'root');
  return {
    type: 'object',
    description: doc,
    required: ['spec'],
    properties: {
      apiVersion: { type: 'string' },
      kind: { type: 'string' },
      metadata: { type: 'object', properties: { name: structural(name) } },
      spec: withRules(
        structural(kind === 'RocketMQCluster' ? umbrella(spec) : spec),
        inSpec,
        'spec',
      ),
      status: { ...structural(status), default: UNSEEN },
    },
    ...validations(atRoot, ''),
  };
}

/** The blocks of children get those rules that do not depend on defaults of the child. */
function umbrella(spec: unknown): Json {
  const { brokerSets, nameServer, controller, proxy, ...rest } = propertiesOf(spec);
  const sets = record(brokerSets);
  return {
    ...record(spec),
    properties: {
      ...rest,
      nameServer: withChildRules(brief(nameServer, 'NameServer'), 'NameServer'),
      controller: withChildRules(brief(controller, 'Controller'), 'Controller'),
      proxy: withChildRules(brief(proxy, 'Proxy'), 'Proxy', ['config', 'overrides']),
      brokerSets: {
        ...sets,
        items: withChildRules(brief(sets['items'], 'BrokerSet'), 'BrokerSet'),
      },
    },
  };
}

/** The inner fields of a component are described by its own kind, so that the CRD stays small enough. */
function brief(component: unknown, kind: KindName): Json {
  const fields = Object.entries(propertiesOf(component)).map(([name, field]) => {
    const { description, properties } = record(field);
    if (properties === undefined) return [name, field] as const;
    const told = `${String(description)} Its fields are described at ${kind}.spec.${name}.`;
    return [name, { ...withoutDescriptions(record(field)), description: told }] as const;
  });
  return { ...record(component), properties: Object.fromEntries(fields) };
}

function withChildRules(
  block: unknown,
  kind: KindName,
  fields = Object.keys(propertiesOf(block)),
): Json {
  const rules = kinds[kind].rules.filter(({ at, path, stated }) => {
    const field = path.split('.')[1] ?? '';
    // The cluster completes these blocks, so their rules hold only for the finished component.
    const isCompleted = field === 'tls' || field === 'auth';
    return at !== 'root' && stated === undefined && fields.includes(field) && !isCompleted;
  });
  return withRules(record(block), rules, 'spec');
}

function withRules(schema: Json, rules: readonly StatedRule[], base: string): Json {
  const ofKeys = rules.filter(({ at }) => at === 'config');
  const others = validations(
    rules.filter(({ at }) => at !== 'config'),
    base,
  );
  if (ofKeys.length === 0) return { ...schema, ...others };
  const properties = propertiesOf(schema);
  const config = record(properties['config']);
  const all = [config, validations(ofKeys, `${base}.config`)].flatMap((one) => one[RULES] ?? []);
  return {
    ...schema,
    properties: { ...properties, config: { ...config, [RULES]: all } },
    ...others,
  };
}

/** `base` is the path of the schema that gets the rules. */
function validations(rules: readonly StatedRule[], base: string): Json {
  if (rules.length === 0) return {};
  return {
    [RULES]: rules.map(({ path, cel, message, stated, optionalOldSelf }) => ({
      rule: cel,
      ...(optionalOldSelf && { optionalOldSelf }),
      message: stated ?? message,
      // With the default reason, the server would also print the type of the refused value.
      reason: 'FieldValueForbidden',
      fieldPath: base === '' ? `.${path}` : path.slice(base.length),
    })),
  };
}

/** Keywords with the same meaning for the API server. */
const SHARED = [
  'type',
  'description',
  'format',
  'default',
  'enum',
  'pattern',
  'minimum',
  'maximum',
  'minLength',
  'maxLength',
  'minItems',
  'maxItems',
  'maxProperties',
  'x-kubernetes-preserve-unknown-fields',
  'x-kubernetes-list-type',
  'x-kubernetes-list-map-keys',
  RULES,
];

/** Reduces `schema` to what a structural schema may contain. */
function structural(schema: unknown): Json {
  const given = record(schema);
  const shared = SHARED.filter((keyword) => given[keyword] !== undefined);
  return {
    ...Object.fromEntries(shared.map((keyword) => [keyword, given[keyword]])),
    ...listOf(given),
    ...blockOf(given),
    ...mapOf(given),
  };
}

function listOf({ type, items, uniqueItems, ...given }: Json): Json {
  if (type !== 'array') return {};
  const usual = uniqueItems === true ? 'set' : 'atomic';
  return {
    items: structural(items),
    'x-kubernetes-list-type': given['x-kubernetes-list-type'] ?? usual,
  };
}

/** Fields with defaults are not required, because the server also checks objects without them. */
function blockOf(given: Json): Json {
  if (given['properties'] === undefined) return {};
  const properties = propertiesOf(given);
  const required = Array.isArray(given['required']) ? given['required'].map(String) : [];
  const asked = required.filter((name) => record(properties[name])['default'] === undefined);
  return {
    properties: Object.fromEntries(
      Object.entries(properties).map(([name, field]) => [name, structural(field)]),
    ),
    ...(asked.length === 0 ? {} : { required: asked }),
  };
}

function mapOf({ additionalProperties, propertyNames, [RULES]: rules = [] }: Json): Json {
  if (typeof additionalProperties !== 'object') return {};
  const { pattern, maxLength, expected } = record(propertyNames);
  return {
    additionalProperties: structural(additionalProperties),
    ...(typeof pattern !== 'string'
      ? {}
      : {
          [RULES]: [
            {
              rule: `self.all(key, size(key) <= ${Number(maxLength)} && key.matches('${pattern}'))`,
              message: `each key must be ${String(expected)}`,
            },
            ...(rules as readonly Json[]),
          ],
        }),
  };
}

function propertiesOf(schema: unknown): Json {
  return record(record(schema)['properties']);
}

function record(value: unknown): Json {
  return typeof value === 'object' && value !== null ? (value as Json) : {};
}
