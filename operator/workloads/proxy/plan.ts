/** The objects that a `Proxy` should have now. Kubernetes replaces its pods. Pure. */
import {
  annotations,
  type KeyTable,
  proxyObjects,
  proxyProperties,
  type Rendered,
} from '../../../manifest/mod.ts';
import type { Steps } from '../core/carry-out.ts';
import { isOldRelease } from '../core/release.ts';
import { checkProperties } from '../core/settings/live-settings.ts';
import type { Observed } from './observe.ts';

export interface Action {
  /** The Service of a listener that was turned off is unused. */
  readonly kind: 'DeleteUnusedServices' | 'ApplyRoutes';
}

export interface Plan extends Steps<Action> {
  readonly objects: readonly Rendered[];
  readonly refusedKeys: ReadonlyMap<string, string>;
  /** Whether a new pod template is held back, because of a pause or a staged operator upgrade. */
  readonly isHeld: boolean;
}

const TEMPLATE_HASH = annotations.templateHash.name;

export function planProxy(observed: Observed, keys: KeyTable): Plan {
  const { manifest, nameServers, file, version } = observed;
  const isPaused = manifest.metadata.annotations[annotations.paused.name] === 'true';
  const idle: Plan = {
    objects: [],
    quiet: [],
    disruptive: undefined,
    roll: { gates: [], skipped: [] },
    refusedKeys: new Map(),
    isPaused,
    isHeld: false,
  };
  if (nameServers === undefined) return idle;
  const { properties, refused, whyUnstartable } = checkProperties(
    proxyProperties(manifest, nameServers),
    file,
    keys,
  );
  if (whyUnstartable !== undefined && !isOldRelease(manifest.spec)) {
    return { ...idle, refusedKeys: new Map([['', whyUnstartable]]) };
  }
  const objects = proxyObjects(manifest, version, properties);
  const wanted = objects.find(({ kind }) => kind === 'Deployment');
  const isHeld = holdsTemplate(observed, wanted, isPaused);
  return {
    ...idle,
    objects: isHeld ? objects.filter((one) => one !== wanted) : objects,
    quiet: isPaused ? [] : [{ kind: 'DeleteUnusedServices' }, { kind: 'ApplyRoutes' }],
    refusedKeys: refused,
    isHeld,
  };
}

function holdsTemplate(
  { deployment, pods, keepsPods = false }: Observed,
  wanted: Rendered | undefined,
  isPaused: boolean,
): boolean {
  const hash = deployment?.metadata.annotations?.[TEMPLATE_HASH];
  const mustWait = isPaused || (keepsPods && pods.some(({ isReady }) => isReady));
  return mustWait && hash !== undefined && hash !== wanted?.metadata.annotations?.[TEMPLATE_HASH];
}
