/**
 * Lists each setting that the new cluster will not have. The old settings are compared with the files
 * that the operator would render, so a new option cannot be forgotten here.
 */
import { brokerSchema } from '../../../broker/mod.ts';
import { brokerProperties, readManifest } from '../../../manifest/mod.ts';
import { isDerived, type Options } from '../../../runtime/config/mod.ts';
import type { Settings, Survey } from './survey.ts';

type Values = Readonly<Record<string, unknown>>;

/** `cluster` is the manifest as YAML. `sets` lists, for each broker set, the groups that it replaces. */
export function addLeftOutSettings(
  survey: Survey,
  cluster: string,
  sets: readonly (readonly string[])[],
): void {
  const { brokerSets } = readManifest(cluster, { file: 'manifest', hasSafeDefaults: false });
  for (const [index, set] of brokerSets.entries()) {
    const controllers = set.spec.controllers === undefined ? [] : ['controller:9878'];
    const rendered = brokerProperties(set, { group: 'group', nameServers: [], controllers });
    for (const { config, settings } of survey.brokers) {
      if (!sets[index]?.includes(config.brokerName)) continue;
      const keys = differingKeys(brokerSchema.options, config, settings, rendered);
      survey.leaveOut(config.brokerName, keys);
    }
  }
}

/** The options whose values in `config` differ from those of a server that starts with `rendered`. */
export function differingKeys(
  options: Options,
  config: Values,
  stated: Settings,
  rendered: Readonly<Record<string, string>> = {},
): string[] {
  const differing = Object.entries(options).filter(([key, option]) => {
    const { fallback, type } = option;
    if (type === 'secret') return config[key] !== fallback;
    if (isDerived(fallback) && !stated.has(key)) return false;
    const there = rendered[key] ?? (isDerived(fallback) ? undefined : option.print(fallback));
    return option.print(config[key]) !== there;
  });
  return differing.map(([key]) => key);
}
