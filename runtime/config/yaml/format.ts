/** Writes YAML for Kubernetes. Its tools read version 1.1, in which a plain `on` or `no` is a boolean. */
import { stringify, type ToStringOptions } from 'yaml';

type Replacer = (key: string, value: unknown) => unknown;

export function formatYaml(
  value: unknown,
  { replacer, ...layout }: ToStringOptions & { readonly replacer?: Replacer } = {},
): string {
  const options = { ...layout, aliasDuplicateObjects: false, compat: 'yaml-1.1' };
  return stringify(value, replacer ?? null, options);
}
