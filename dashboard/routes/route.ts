/**
 * Each route of the HTTP API is a row in a table: its path, the required role, the schemas of its input
 * and answer, and a function. The server's checks and the OpenAPI document are derived from these rows.
 */
import type { TObject, TSchema } from 'typebox';
import type { Connection, Gap } from '../../admin/mod.ts';
import type { Shape } from '../../admin/shapes/mod.ts';
import { ApiError } from '../api/api-error.ts';
import type { Role, TopicUse } from '../api/roles.ts';
import type { DashboardConfig } from '../config.ts';
import type { AuditEvent } from '../login/audit.ts';
import type { Person } from '../login/person.ts';
import type { Collector } from '../state/collector.ts';
import type { Managed } from '../state/managed.ts';
import { liveMasters } from '../state/masters.ts';
import type { SharedReads } from '../state/shared-reads.ts';
import type { Tenants } from '../state/tenants.ts';
import type { Summaries } from './summaries.ts';

/** One request of a person who has passed the checks of the route. */
export interface Call {
  readonly config: DashboardConfig;
  /** Servers check the calls on this connection against the person's rights. */
  readonly connection: Connection;
  /** Like `connection`, for the users and grants of a tenant that the person administers. */
  readonly connectionFor: (tenant: string | undefined) => Connection;
  readonly tenants: Tenants;
  readonly summaries: Summaries;
  readonly collector: Collector;
  /** Cached reads, shared only with people who have the same grants. */
  readonly reads: Pick<SharedReads, 'read' | 'forget'>;
  readonly managed: Managed;
  readonly person: Person;
  readonly audit: (event: Omit<AuditEvent, 'person' | 'client'>) => void;
}

export type CallOf = (person: Pick<Person, 'name' | 'grants'>, audit: Call['audit']) => Call;

export interface Download {
  readonly contentType: string;
  /** If absent, the answer is a stream of events instead of a file. */
  readonly fileName?: string;
  readonly body: Buffer | ((signal: AbortSignal) => AsyncIterable<string>);
}

export interface RouteRow<Input extends TObject, Answer extends TSchema | 'download'> {
  /** A `POST` changes the cluster or prepares a change, so it is refused in read-only mode. */
  readonly method: 'GET' | 'POST';
  /** The path below `/api`. `:name` stands for a field of the input. */
  readonly path: string;
  readonly doc: string;
  /** The role that is needed for the topics and groups that the input names. */
  readonly role: Role;
  /** The person needs the role for the whole cluster, not only for some names. */
  readonly isClusterWide?: true | undefined;
  /** Having the role in a tenant is enough. `run` must limit such a person to that tenant. */
  readonly isForTenants?: true | undefined;
  /** The input's `topic` is also allowed if it is granted to the person's tenant for this use. */
  readonly granted?: TopicUse | undefined;
  /** The fields of the path, and of the query or the body. */
  readonly input: Input;
  readonly answer: Answer;
  /** The download has whole bodies, so only a few of these may run at once. */
  readonly holdsBodies?: true;
  readonly run: (call: Call, input: Shape<Input>) => Later<AnswerOf<Answer>>;
}

type AnswerOf<Answer> = Answer extends TSchema ? Shape<Answer> : Download;
type Later<T> = T | Promise<T>;

export interface Route extends Omit<RouteRow<TObject, TSchema | 'download'>, 'run'> {
  readonly run: (call: Call, input: never) => unknown;
}

export function route<Input extends TObject, Answer extends TSchema | 'download'>(
  row: RouteRow<Input, Answer>,
): Route {
  return row;
}

/** The broker groups that have no reachable master. Every operation skips them. */
export function gapsOf({ collector, connection }: Call): readonly Gap[] {
  return liveMasters(connection, collector.topology).gaps;
}

export function pathFieldsOf({ path }: Pick<Route, 'path'>): string[] {
  return Array.from(path.matchAll(/:(\w+)/g), ([, name = '']) => name);
}

export function authorize(
  person: Person,
  {
    role,
    isClusterWide,
    isForTenants,
    granted,
  }: Pick<Route, 'role' | 'isClusterWide' | 'isForTenants' | 'granted'>,
  input: Readonly<Record<string, unknown>>,
): void {
  if (!person.has(role)) throw new ApiError('Forbidden', `This needs the role ${role}`);
  const isOfTenant = isForTenants === true && person.tenantsOf(role).length > 0;
  if (isClusterWide === true && !isOfTenant && !person.hasEverywhere(role)) {
    throw new ApiError('Forbidden', `This needs the role ${role} for all names`);
  }
  const uses = { topic: granted, group: undefined, liteParent: 'Sub' } as const;
  for (const [field, use] of Object.entries(uses)) {
    const name = input[field];
    if (typeof name !== 'string' || person.mayUse(role, name, use)) continue;
    throw new ApiError('Forbidden', `This needs the role ${role} for the ${field} "${name}"`);
  }
}
