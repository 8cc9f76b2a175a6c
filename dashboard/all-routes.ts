/** The table of all routes that need a role. Each operation has a route that returns its preview. */

import { actionInputOf, note, type Operation, operations } from '../admin/operations/mod.ts';
import { name, strict } from '../admin/shapes/mod.ts';
import type { Jobs } from './actions/jobs.ts';
import { type Plan, planOf } from './actions/plan.ts';
import { auditRecords } from './api/answers/cluster.ts';
import { job, preview } from './api/answers/messages.ts';
import { ApiError } from './api/api-error.ts';
import type { Audit } from './login/audit.ts';
import { clusterRoutes } from './routes/cluster-routes.ts';
import { groupRoutes } from './routes/group-routes.ts';
import { messageRoutes } from './routes/message-routes.ts';
import { authorize, type Call, type Route, route } from './routes/route.ts';
import { tenantRoutes } from './routes/tenant-routes.ts';
import { topicRoutes } from './routes/topic-routes.ts';
import { waitingRoutes } from './routes/waiting-routes.ts';
import { liveMasters, withKnownBrokers } from './state/masters.ts';

interface Parts {
  readonly jobs: Jobs;
  readonly audit: Audit;
}

/** `parts` is called only when a route runs, so the routes can be listed without a server. */
export function allRoutes(parts: () => Parts): readonly Route[] {
  const ofJob = { role: 'operator', input: strict({ id: name }), answer: job } as const;
  return [
    ...clusterRoutes,
    ...tenantRoutes,
    ...topicRoutes,
    ...groupRoutes,
    ...messageRoutes,
    ...waitingRoutes,
    route({
      method: 'GET',
      path: '/audit',
      doc: 'The newest audit records since the dashboard has started',
      role: 'admin',
      isClusterWide: true,
      input: strict({}),
      answer: auditRecords,
      run: () => ({ records: parts().audit.recent }),
    }),
    ...Object.entries(operations).map(([action, row]) => previewRoute(action, row, parts)),
    route({
      ...ofJob,
      method: 'POST',
      path: '/jobs/:id',
      doc: 'Confirm the preview with this id. Waits up to two seconds for the end of its job',
      run: (call, { id }) => parts().jobs.confirm(call, id),
    }),
    route({
      ...ofJob,
      method: 'GET',
      path: '/jobs/:id',
      doc: 'The progress of a job',
      run: (call, { id }) => parts().jobs.require(call, id),
    }),
    route({
      ...ofJob,
      method: 'POST',
      path: '/jobs/:id/stop',
      doc: 'Stop a job after its current step',
      run: (call, { id }) => parts().jobs.stop(call, id),
    }),
  ];
}

function previewRoute(action: string, row: Operation, parts: () => Parts): Route {
  const { role, isClusterWide, isForTenants, granted, isLocal = false, secrets = [] } = row;
  return route({
    role,
    isClusterWide,
    isForTenants,
    granted,
    input: actionInputOf(row.input),
    method: 'POST',
    path: `/actions/${action}`,
    doc: `Preview: ${row.doc}`,
    answer: preview,
    run: async (call, input) => {
      const shown = Object.entries(input).filter(([field]) => !secrets.includes(field));
      const audited = Object.fromEntries(shown);
      // A plan and its `apply` use the same list of brokers, even if brokers come or go meanwhile.
      let { topology } = call.collector;
      const connection = withKnownBrokers(call.connection, () => topology);
      const summaries = call.summaries.withBrokersOf(connection);
      const replan = async (): Promise<Plan> => {
        if (isLocal) return planOf(row, call, input);
        topology = call.collector.topology;
        const brokers = liveMasters(connection, topology)
          .gaps.map(({ brokerName }) => brokerName)
          .join(', ');
        const made = await planOf(row, { ...call, connection, summaries }, input);
        const missed = brokers === '' ? [] : [note('brokersMissed', { brokers })];
        return { ...made, notes: [...missed, ...(made.notes ?? [])] };
      };
      const first = await replan();
      const check = ({ person }: Call): void => {
        authorize(person, row, audited);
        for (const topic of first.topics ?? []) authorize(person, row, { topic });
        // The roles must be unchanged, because the plan runs with the rights of its preview.
        if (rolesOf(person) === rolesOf(call.person)) return;
        throw new ApiError('PreviewExpired', 'Your roles have changed: ask for a new preview');
      };
      return parts().jobs.preview(
        call,
        { action, input: audited, isLocal, authorize: check, replan },
        first,
      );
    },
  });
}

/** The roles as text. Granted topics are left out, or other tenants could invalidate a preview. */
function rolesOf({ grants }: Call['person']): string {
  return JSON.stringify(grants.map(({ received: _received, ...role }) => role));
}
