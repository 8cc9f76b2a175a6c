/** The objects that a `Proxy` should have now. Kubernetes replaces its pods. Pure. */
import {
  annotations,
  type KeyTable,
  proxyObjects,
  proxyProperties,
  type Rendered,
} from '../../manifest/mod.ts';
import { isOldRelease } from '../workload/release.ts';
import { checkProperties } from '../workload/settings/refused-settings.ts';
import type { Observed } from './observe.ts';

export interface Plan {
  readonly objects: readonly Rendered[];
  readonly refusedKeys: ReadonlyMap<string, string>;
  readonly isPaused: boolean;
  /** Whether a new pod template is held back, because of a pause or a staged operator upgrade. */
  readonly isHeld: boolean;
}

const TEMPLATE_HASH = annotations.templateHash.name;

/** If `keepsPods` is true, a new pod template is held back. See `workload/rendered-by.ts`. */
export function planProxy(observed: Observed, keys: KeyTable, keepsPods: boolean): Plan {
  const { manifest, nameServers, deployment, file, pods, version } = observed;
  const isPaused = manifest.metadata.annotations[annotations.paused.name] === 'true';
  if (nameServers === undefined) {
    return { objects: [], refusedKeys: new Map(), isPaused, isHeld: false };
  }
  const { properties, refused, whyUnstartable } = checkProperties(
    proxyProperties(manifest, nameServers),
    file,
    keys,
  );
  if (whyUnstartable !== undefined && !isOldRelease(manifest.spec)) {
    return { objects: [], refusedKeys: new Map([['', whyUnstartable]]), isPaused, isHeld: false };
  }
  const objects = proxyObjects(manifest, version, properties);
  const wanted = objects.find(({ kind }) => kind === 'Deployment');
  const [hash, wantedHash] = [deployment, wanted].map(
    (one) => one?.metadata.annotations?.[TEMPLATE_HASH],
  );
  const mustWait = isPaused || (keepsPods && pods.some(({ isReady }) => isReady));
  const isHeld = mustWait && hash !== undefined && hash !== wantedHash;
  return {
    objects: isHeld ? objects.filter((one) => one !== wanted) : objects,
    refusedKeys: refused,
    isPaused,
    isHeld,
  };
}
