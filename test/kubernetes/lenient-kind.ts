/** A kind of an add-on without the add-on itself: its schema accepts everything. */
import { stringify } from 'yaml';

/** The CustomResourceDefinition of a namespaced `kind` with a regular plural. */
export function lenientKind(apiVersion: string, kind: string): string {
  const [group = '', name = ''] = apiVersion.split('/');
  const singular = kind.toLowerCase();
  const plural = `${singular.replace(/y$/, 'ie')}s`;
  const openAPIV3Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  return stringify({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, singular, plural },
      versions: [{ name, served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  });
}
