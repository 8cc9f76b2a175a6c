/** The schema by which Helm checks the values of `gantry-cluster`: a RocketMQCluster's spec. */
import { clusterManifest } from '../../manifest/mod.ts';

/** Keywords that only an API server understands. */
const KUBERNETES = /^x-kubernetes-/;

interface Schema {
  readonly properties?: Readonly<Record<string, { readonly default?: unknown }>>;
  readonly required?: readonly string[];
}

export function clusterValuesSchema(): object {
  const spec = forHelm(clusterManifest.properties.spec) as Schema;
  const text = (description: string) => ({ type: 'string', description });
  const texts = (description: string) => ({
    type: 'object',
    additionalProperties: { type: 'string' },
    description,
  });
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    ...spec,
    title: 'Values of gantry-cluster',
    properties: {
      name: text("Name of the cluster; the release's name when empty."),
      labels: texts('Labels of the RocketMQCluster.'),
      annotations: texts('Annotations of the RocketMQCluster.'),
      ...spec.properties,
      // Helm passes it to every chart.
      global: { type: 'object' },
    },
  };
}

/** The schema as JSON, without keywords that Helm's validator does not know. */
function forHelm(schema: unknown): unknown {
  const text = JSON.stringify(schema, (key, value: unknown) =>
    KUBERNETES.test(key) ? undefined : value,
  );
  return JSON.parse(text, (_key, value: unknown) =>
    hasRequired(value) ? withOptionalDefaults(value) : value,
  );
}

function hasRequired(value: unknown): value is Schema {
  return typeof value === 'object' && value !== null && Array.isArray((value as Schema).required);
}

/** Helm fills in no defaults before it checks. So, at any depth, a field that has one is optional. */
function withOptionalDefaults({ required = [], ...schema }: Schema): Schema {
  const asked = required.filter((field) => schema.properties?.[field]?.default === undefined);
  return asked.length === 0 ? schema : { ...schema, required: asked };
}
