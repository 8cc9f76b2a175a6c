/**
 * Checks the keys under `config` against the options of their role, so that a misspelt key is
 * reported with its line before anything runs. Works on the raw manifest, even if that has other
 * problems. Pure.
 */
import { findNearest } from '../../runtime/mod.ts';
import type { ReservedKeys } from '../fields/role-config.ts';
import { reservedBrokerKeys } from '../kinds/broker-set-rules.ts';
import { reservedControllerKeys } from '../kinds/controller.ts';
import type { ComponentManifest } from '../kinds/kinds.ts';
import { reservedNameServerKeys } from '../kinds/name-server.ts';
import { reservedProxyKeys } from '../kinds/proxy.ts';
import type { Problem } from '../schema/check.ts';

type Role = ComponentManifest['kind'];
type Properties = Readonly<Record<string, string>>;

interface KeyCheck {
  /** Why the role would not start with `properties`, by key. */
  refusals(properties: Properties): ReadonlyMap<string, string>;
}

/** The options of each role. */
export type KeyChecks = Readonly<Record<Role, KeyCheck>>;

const RESERVED: Readonly<Record<Role, ReservedKeys>> = {
  NameServer: reservedNameServerKeys,
  Controller: reservedControllerKeys,
  BrokerSet: reservedBrokerKeys,
  Proxy: reservedProxyKeys,
};

export function settingsProblems(manifest: unknown, keyChecks: KeyChecks): Problem[] {
  return configsOf(manifest).flatMap(({ role, path, config }) => {
    const refused = [...keyChecks[role].refusals(config)];
    return refused.flatMap(([key, message]) => {
      // Skip multi-key problems, which depend on other fields. Reserved keys have their own rules.
      if (key === '' || Object.hasOwn(RESERVED[role], key)) return [];
      const field = meantField(key, message, RESERVED[role]);
      return [{ path: `${path}.${key}`, message: field ?? message, atKey: true }];
    });
  });
}

/** If a misspelt key resembles a reserved key, returns the advice to use the spec's field. */
function meantField(key: string, message: string, reserved: ReservedKeys): string | undefined {
  const meant = findNearest(key, Object.keys(reserved));
  if (meant === undefined || !message.includes(`"${meant}"`)) return undefined;
  return `there is no "${key}"; for ${meant} ${reserved[meant]}`;
}

function isRole(kind: unknown): kind is Role {
  return typeof kind === 'string' && Object.hasOwn(RESERVED, kind);
}

interface Written {
  readonly role: Role;
  readonly path: string;
  readonly config: Properties;
}

function configsOf(manifest: unknown): Written[] {
  const spec = member(manifest, 'spec');
  const kind = member(manifest, 'kind');
  if (isRole(kind)) return written(kind, 'spec', spec);
  if (kind !== 'RocketMQCluster') return [];
  const sets = member(spec, 'brokerSets');
  return [
    ...written('NameServer', 'spec.nameServer', member(spec, 'nameServer')),
    ...written('Controller', 'spec.controller', member(spec, 'controller')),
    ...written('Proxy', 'spec.proxy', member(spec, 'proxy')),
    ...(Array.isArray(sets) ? sets : []).flatMap((set: unknown, index) =>
      written('BrokerSet', `spec.brokerSets[${index}]`, set),
    ),
  ];
}

function written(role: Role, path: string, spec: unknown): Written[] {
  const config = member(spec, 'config');
  if (typeof config !== 'object' || config === null) return [];
  const texts = Object.entries(config).filter(
    (entry): entry is [string, string] => typeof entry[1] === 'string',
  );
  return [{ role, path: `${path}.config`, config: Object.fromEntries(texts) }];
}

function member(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null
    ? (value as Record<string, unknown>)[name]
    : undefined;
}
