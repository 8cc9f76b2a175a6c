/** Rules that several kinds share. */
import type { TransitionRule, UnimplementedField } from '../schema/rule.ts';
import type { StorageSpec } from './storage.ts';

interface WithStorage {
  readonly storage: StorageSpec;
}

/** The rules for changing `storage`. `canMigrate` is true if pods can copy data from each other. */
export function storageTransitions(canMigrate = true): TransitionRule<WithStorage>[] {
  const same = unchanged('storage.storageClassName');
  const advice = canMigrate ? ': name the new class and set `storage.migrate: true`' : '';
  return [
    {
      path: 'spec.storage.ephemeral',
      cel: 'has(self.storage.ephemeral) == has(oldSelf.storage.ephemeral)',
      message: 'a volume cannot become ephemeral, nor the other way round',
    },
    {
      path: 'spec.storage.storageClassName',
      cel: canMigrate
        ? `${same} || self.storage.migrate && has(self.storage.storageClassName)`
        : same,
      message: (_now, before) =>
        `it was ${before.spec.storage.storageClassName ?? 'left out'} and cannot change without moving the data${advice}`,
      stated: `it cannot change without moving the data${advice}`,
    },
  ];
}

/** A CEL test that an optional field is unchanged. Its CEL cost is lower than that of the `?` syntax. */
export function unchanged(field: string): string {
  return `has(self.${field}) == has(oldSelf.${field}) && (!has(self.${field}) || self.${field} == oldSelf.${field})`;
}

/** Like `unchanged`, for a field that defaults to the object's name. The rule needs `at: 'root'`. */
export function unchangedName(field: string): string {
  const now = `self.spec.${field}`;
  const before = `oldSelf.spec.${field}`;
  const name = 'self.metadata.name';
  return `has(${now}) ? (has(${before}) ? ${now} == ${before} : ${now} == ${name}) : (!has(${before}) || ${before} == ${name})`;
}

/** Marks `fields` as refused by `gantry up`. `does` completes the sentence "only the operator …". */
export function operatorOnly(does: string, ...fields: readonly string[]): UnimplementedField[] {
  return fields.map((field) => ({
    path: `spec.${field}`,
    reason: `only the operator ${does}`,
    remedy: 'leave it out',
    onlyIn: 'operator',
  }));
}

export const NO_TOKENS: UnimplementedField = {
  path: 'spec.auth.issuersSecretName',
  reason: 'only brokers and proxies check tokens',
  remedy: 'leave it out',
};

export const ISSUER_KEYS: UnimplementedField = {
  path: 'spec.auth.issuersSecretName',
  reason: 'only the operator hands out the keys of token issuers',
  remedy: 'set `tokenIssuersPath` in `config` of brokers and proxies instead',
  onlyIn: 'operator',
};

/** Fields that name servers, controllers and brokers all refuse. */
export const unimplementedInEveryRole: readonly UnimplementedField[] = [
  ISSUER_KEYS,
  {
    path: 'spec.tls.issuer.issuerRef',
    reason: 'only a RocketMQCluster asks cert-manager for a certificate',
    remedy: 'create a Certificate, and name its Secret with `type: Secret` and `secretName`',
  },
  ...operatorOnly(
    'makes repairs',
    'recovery.replaceLostVolumes',
    'recovery.after',
    'recovery.forceDeletePodsOfDeletedNodes',
  ),
];
