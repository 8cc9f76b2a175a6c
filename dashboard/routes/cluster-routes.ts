/** The routes for the cluster as a whole: overview, charts, search, settings and users. */

import { described, name, oneOf, optional, strict } from '../../admin/shapes/mod.ts';
import { shownValue } from '../../runtime/config/mod.ts';
import * as answers from '../api/answers/cluster.ts';
import { ApiError } from '../api/api-error.ts';
import { readRules, readUsers } from './administered-users.ts';
import { searchNames } from './name-search.ts';
import { overviewEvents, overviewOf } from './overview.ts';
import { type Call, gapsOf, type Route, route } from './route.ts';

export const clusterRoutes: readonly Route[] = [
  route({
    method: 'GET',
    path: '/overview',
    doc: 'Findings, servers, replicas, elections, and the groups that are furthest behind',
    role: 'viewer',
    input: strict({}),
    answer: answers.overview,
    run: ({ collector, person }) => overviewOf(collector.state, person),
  }),
  route({
    method: 'GET',
    path: '/events',
    doc: 'Server-sent events, each with the current overview',
    role: 'viewer',
    input: strict({}),
    answer: 'download',
    run: (call) => ({
      contentType: 'text/event-stream',
      body: (signal: AbortSignal) => overviewEvents(call, signal),
    }),
  }),
  route({
    method: 'GET',
    path: '/history',
    doc: 'Recent rates and lag of the cluster or your tenants, or of one broker group, topic or group',
    role: 'viewer',
    granted: 'Get',
    input: strict({
      span: oneOf('10m', '1h', '1d'),
      brokerName: optional(name),
      topic: optional(name),
      group: optional(name),
    }),
    answer: answers.history,
    run: ({ collector, connection, person }, { span, brokerName, topic, group }) => {
      const named = [
        ['group', group],
        ['topic', topic],
        ['brokerGroup', brokerName],
      ] as const;
      const [type, subject = ''] = named.find(([, one]) => one !== undefined) ?? ['cluster'];
      const nowTimestamp = connection.runtime.clock.wallMs();
      if (type === 'group' || type === 'topic') collector.watch(type, subject);
      else if (person.isConfined) {
        const tenants = type === 'cluster' ? person.tenantsOf('viewer') : [];
        return collector.tenantHistory.readSum(tenants, span, nowTimestamp);
      }
      return collector.history.read(`${type}/${subject}`, span, nowTimestamp);
    },
  }),
  route({
    method: 'GET',
    path: '/search',
    doc: 'The topics, groups, brokers and group members whose names contain a text',
    role: 'viewer',
    input: strict({ text: name }),
    answer: answers.searchHits,
    run: async (call, { text }) => ({ hits: await searchNames(call, text.trim()) }),
  }),
  route({
    method: 'GET',
    path: '/settings',
    doc: 'The settings of a broker, name server or controller, without secrets',
    role: 'viewer',
    isClusterWide: true,
    input: strict({ server: described(name, 'Its host:port, as in the overview') }),
    answer: answers.settings,
    run: async (call, { server }) => {
      const all = await call.reads.read(['settings', server], 2000, readerOfSettings(call, server));
      const settings = Array.from(all, ([key, value]) => ({ key, value: shownValue(key, value) }));
      return { settings: settings.toSorted((left, right) => (left.key < right.key ? -1 : 1)) };
    },
  }),
  route({
    method: 'GET',
    path: '/users',
    doc: 'The users of the brokers, and their rules',
    role: 'admin',
    isClusterWide: true,
    isForTenants: true,
    input: strict({}),
    answer: answers.users,
    run: (call) =>
      call.reads.read(['users'], 2000, async () => {
        const { managed } = call;
        const [users, rules] = await Promise.all([readUsers(call), readRules(call)]);
        return {
          gaps: gapsOf(call),
          users: users.map((row) => ({
            ...row,
            isTenantAdmin: row.isTenantAdmin ?? false,
            hasPassword: row.hasPassword ?? true,
            tenant: row.tenant ?? '',
            tokenSubject: row.tokenSubject ?? '',
            certificateSubject: row.certificateSubject ?? '',
            isManaged: !!managed.find('users', row.user),
          })),
          rules: rules.map((row) => ({ ...row, sourceIps: row.sourceIps ?? [] })),
        };
      }),
  }),
];

/** Refuses unknown addresses, so that a request cannot make the dashboard call other hosts. */
function readerOfSettings({ collector, connection: { direct } }: Call, address: string) {
  const { brokerGroups, controllers, nameServers } = collector.topology;
  const isAmong = (servers: readonly { readonly address: string }[]): boolean =>
    servers.some((server) => server.address === address);
  if (isAmong(nameServers)) return () => direct.nameServerConfig(address);
  if (isAmong(controllers)) return () => direct.controllerConfig(address);
  if (brokerGroups.some(({ replicas }) => isAmong(replicas))) {
    return () => direct.brokerConfig(address);
  }
  throw new ApiError('NotFound', `The cluster has no server at ${address}`);
}
