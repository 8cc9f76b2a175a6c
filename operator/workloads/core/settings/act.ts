/**
 * Sends settings to a running process, and checks them by reading them back.
 *
 * All changes go in one request, which the process accepts or refuses as a whole. After a refusal, each
 * change is sent alone, so that one wrong value does not block the others.
 */

import { annotations, ROLE_LABEL } from '../../../../manifest/mod.ts';
import { shownValue } from '../../../../runtime/config/mod.ts';
import type { Refused, Settings } from '../../../admin/mod.ts';
import { type Context, type KubeObject, resources } from '../../../kube/mod.ts';
import { report } from '../events.ts';
import type { MarkPod, SendSettings } from './live-settings.ts';

export interface ConfigurableProcess {
  readonly update: (changes: Settings) => Promise<'done' | Refused | undefined>;
  readonly show: () => Promise<Settings | undefined>;
}

/** Sends the settings. Returns the refused keys, each with the reason. */
export async function sendSettings(
  context: Pick<Context, 'events'>,
  owner: KubeObject,
  { kind: action, unit, changes, isRepair }: SendSettings,
  process: ConfigurableProcess,
): Promise<ReadonlyMap<string, string>> {
  const refused = await update(process, changes);
  const shown = await process.show();
  const taken = Object.keys(changes).filter((key) => !refused.has(key));
  const isDone = taken.every((key) => shown?.[key] === changes[key]);
  if (isDone && taken.length > 0) {
    const message = `${unit} was told ${taken.map((key) => `${key}=${shownValue(key, changes[key] ?? '')}`).join(', ')}`;
    const reason = isRepair ? 'ConfigRepaired' : 'ConfigApplied';
    report(context, owner, { reason, action, message });
  }
  for (const [key, why] of refused) {
    const message = `${unit} refuses ${key}: ${why}`;
    report(context, owner, { reason: 'ConfigRefused', action, message });
  }
  return refused;
}

async function update(
  process: ConfigurableProcess,
  changes: Settings,
): Promise<ReadonlyMap<string, string>> {
  const refused = new Map<string, string>();
  const answer = await process.update(changes);
  if (answer === undefined || answer === 'done') return refused;
  for (const [key, value] of Object.entries(changes)) {
    const alone = await process.update({ [key]: value });
    if (alone !== undefined && alone !== 'done') refused.set(key, alone.refused);
  }
  return refused;
}

export async function markPod(
  { client }: Pick<Context, 'client'>,
  owner: KubeObject,
  { pod: name, uid, role, configApplied }: MarkPod,
): Promise<void> {
  const metadata = {
    ...(role !== undefined && { labels: { [ROLE_LABEL]: role } }),
    ...(configApplied !== undefined && {
      annotations: { [annotations.configApplied.name]: configApplied },
    }),
  };
  const key = { namespace: owner.metadata.namespace, name };
  await client.patch(resources.pods, key, { metadata }, { uid });
}
