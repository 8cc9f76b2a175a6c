/** Requests about tenants and their grants. */
import {
  choose,
  findAdministered,
  GRANT_ACTIONS,
  listOf,
  ownedPartOf,
  ownsName,
} from '../../../network/access/mod.ts';
import type { Handlers } from '../../../network/remoting/mod.ts';
import {
  type Grant,
  type StoredUser,
  TENANT_LIMITS,
  type TenantChange,
  type TenantSettings,
  tenantChange,
  tenantList,
} from '../../../protocol/bodies/mod.ts';
import {
  type brokerRequests,
  Failure,
  isRetryTopic,
  requireTopicName,
} from '../../../protocol/mod.ts';
import type { Clock } from '../../../runtime/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { SavedTables } from '../../tables/files/metadata.ts';
import { GRANTS_MAX, grantKeyOf, type Tenants } from './tenants.ts';

export interface TenantHandlerParts {
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly metadata: SavedTables;
  readonly users: { readonly tenants: Tenants; readonly stored: ReadonlyMap<string, StoredUser> };
  readonly sharing: { catchUp(before: 'change'): Promise<void> };
}

type TenantRequest = `AUTH_${'PUT_TENANT' | 'DELETE_TENANT' | 'LIST_TENANTS' | 'PUT_GRANT'}`;

const NAME = /^[a-z\d]([a-z\d-]{0,61}[a-z\d])?$/;
const PREFIX = /^[A-Za-z\d][\w%|-]{0,126}$/;
const TENANTS_MAX = 1000;
const PREFIXES_MAX = 32;
const WEIGHT_MAX = 100;

export function tenantHandlers(
  parts: TenantHandlerParts,
): Pick<Handlers<typeof brokerRequests>, TenantRequest> {
  const { clock, config, metadata, sharing, users } = parts;
  const { tenants } = users;
  const save = async (change: (nowMs: number | undefined) => void) => {
    await sharing.catchUp('change');
    // If authentication is off, anybody can change tenants, so other groups must not copy the change.
    change(config.authenticationEnabled ? clock.wallMs() : undefined);
    await metadata.saved();
    return {};
  };
  return {
    AUTH_PUT_TENANT: ({ header: { subject }, body }) =>
      save((nowMs) => {
        if (config.authorizationEnabled !== true) {
          refuse('save the tenant', 'it needs authenticationEnabled and authorizationEnabled');
        }
        const settings = changed(tenants, subject, tenantChange.decode(body));
        // Remove grants on topics that the tenant gives up. The next owner has not agreed to them.
        for (const grant of tenants.all.get(subject)?.given ?? []) {
          if (!ownsName(settings, grant.topic)) tenants.put(grantKeyOf(grant), {}, nowMs);
        }
        tenants.put(subject, { settings }, nowMs);
      }),

    AUTH_DELETE_TENANT: ({ header: { subject } }) =>
      save((nowMs) => {
        requireName(subject);
        const [member] = [...users.stored].find(([, user]) => user.tenant === subject) ?? [];
        if (member) refuse(`delete tenant ${subject}`, `delete its users first, such as ${member}`);
        const { given = [], received = [] } = tenants.all.get(subject) ?? {};
        for (const grant of [...given, ...received]) tenants.put(grantKeyOf(grant), {}, nowMs);
        tenants.put(subject, {}, nowMs);
      }),

    AUTH_LIST_TENANTS: ({ command }) => {
      const own = findAdministered(command);
      const shown = [...tenants.all.values()].filter(({ name }) => (own ?? name) === name);
      return { body: tenantList.encode(shown.map(({ revoked: _revoked, ...tenant }) => tenant)) };
    },

    AUTH_PUT_GRANT: ({ header: { actions = '', resource, subject }, command }) =>
      save((nowMs) => {
        const chosen = listOf(actions).map((one) => choose('action', one, GRANT_ACTIONS));
        const grant = { actions: [...new Set(chosen)].sort(), tenant: subject, topic: resource };
        requireOwner(tenants, grant, findAdministered(command));
        const key = grantKeyOf(grant);
        if (chosen.length > 0) {
          requireRoom(tenants, grant);
          tenants.put(key, { grant }, nowMs);
        } else if (tenants.all.has(subject) || tenants.table.entries.has(key)) {
          tenants.put(key, {}, nowMs);
        }
      }),
  };
}

function changed(tenants: Tenants, name: string, change: TenantChange): TenantSettings {
  requireName(name);
  if (!tenants.all.has(name) && tenants.all.size >= TENANTS_MAX) {
    refuse('create the tenant', `there are ${TENANTS_MAX}`);
  }
  const before = tenants.all.get(name) ?? { limits: [], prefixes: [`${name}%`], weight: 1 };
  const { limits = [], prefixes = before.prefixes, weight = before.weight } = change;
  if (weight < 1 || weight > WEIGHT_MAX) refuse('use the weight', `expected 1 to ${WEIGHT_MAX}`);
  requirePrefixes(tenants, name, prefixes);
  for (const [limit, value] of limits) requireLimit(limit, value);
  const all = [...new Map([...before.limits, ...limits])].filter(([, value]) => value > 0);
  all.sort(([one], [other]) => (one < other ? -1 : 1));
  return { limits: new Map(all), prefixes: [...new Set(prefixes)], weight };
}

function requireName(name: string): void {
  if (NAME.test(name)) return;
  refuse('use the name of the tenant', 'expected up to 63 small letters, digits and inner hyphens');
}

function requireLimit(name: string, value: number): void {
  const what = `use the limit ${JSON.stringify(name.slice(0, 80))}`;
  const names = Object.keys(TENANT_LIMITS);
  if (!names.includes(name)) refuse(what, `expected one of ${names.join(', ')}`);
  if (value < 0) refuse(what, 'expected 1 or more, or 0 for no limit');
}

function requirePrefixes(tenants: Tenants, name: string, prefixes: readonly string[]): void {
  if (prefixes.length === 0 || prefixes.length > PREFIXES_MAX) {
    refuse('use the prefixes', `expected 1 to ${PREFIXES_MAX}`);
  }
  for (const prefix of prefixes) {
    const what = `use the prefix ${JSON.stringify(prefix.slice(0, 80))}`;
    if (!PREFIX.test(prefix)) {
      refuse(what, 'expected a letter or digit, and up to 126 more or % | _ -');
    }
    if (ownedPartOf(prefix) === '') refuse(what, 'the name is reserved for the cluster');
    for (const other of tenants.all.values()) {
      const taken = other.prefixes.find((one) => one.startsWith(prefix) || prefix.startsWith(one));
      if (taken && other.name !== name) {
        refuse(what, `it overlaps "${taken}" of tenant ${other.name}`);
      }
    }
  }
}

function requireOwner(tenants: Tenants, { tenant, topic }: Grant, by: string | undefined): void {
  if (by !== undefined && tenants.findOwner(topic)?.name !== by) {
    throw new Failure('NoPermission', `Cannot change the grant: expected a topic of tenant ${by}`);
  }
  requireName(tenant);
  requireTopicName(topic);
  if (isRetryTopic(topic)) refuse('grant a retry topic', 'only its group reads it');
}

function requireRoom(tenants: Tenants, grant: Grant): void {
  if (!tenants.all.has(grant.tenant)) {
    refuse('grant the topic', `there is no tenant ${grant.tenant}`);
  }
  if (tenants.table.entries.get(grantKeyOf(grant))?.grant !== undefined) return;
  const { inAll, ofOwner } = GRANTS_MAX;
  const all = [...tenants.all.values()].reduce((sum, { received }) => sum + received.length, 0);
  if (all < inAll && (tenants.findOwner(grant.topic)?.given.length ?? 0) < ofOwner) return;
  refuse('grant the topic', `a tenant may give ${ofOwner} grants, and a cluster may have ${inAll}`);
}

function refuse(what: string, reason: string): never {
  throw new Failure('InvalidParameter', `Cannot ${what}: ${reason}`);
}
