/** Grants another tenant access to a topic, and revokes that access. */
import { GRANT_ACTIONS, ownsName } from '../../access/mod.ts';
import { changeUsers } from '../../admin/mod.ts';
import { list, name, oneOf, strict } from '../../admin/shapes/mod.ts';
import type { Grant } from '../../protocol/bodies/mod.ts';
import { ApiError } from '../api/api-error.ts';
import { mastersFor } from '../routes/administered-users.ts';
import type { Call } from '../routes/route.ts';
import { action, changeOf, type Plan } from './action.ts';
import { commandLine } from './command-line.ts';

const common = { role: 'admin', isClusterWide: true, isForTenants: true } as const;
const target = { topic: name, tenant: name };

export const grantActions = {
  'put-grant': action({
    ...common,
    doc: 'Let another tenant give its users rules for a topic',
    input: strict({ ...target, actions: list(oneOf(...GRANT_ACTIONS), { minItems: 1 }) }),
    plan: (call, grant) => ({
      ...planOf(call, grant),
      command: commandLine('tenant grant', [grant.tenant, grant.actions.join(), grant.topic]),
    }),
  }),
  'delete-grant': action({
    ...common,
    doc: 'Close a topic to the users of another tenant',
    input: strict(target),
    plan: (call, { tenant, topic }) => ({
      ...planOf(call, { actions: [], tenant, topic }),
      command: commandLine('tenant revoke', [tenant, topic]),
    }),
  }),
};

function planOf(call: Call, grant: Grant): Omit<Plan, 'command'> {
  const { managed, person, tenants } = call;
  const { actions, tenant, topic } = grant;
  const owner = [...tenants.all.values()].find((one) => ownsName(one, topic))?.name;
  if (!person.administers(owner)) {
    throw new ApiError('Forbidden', `This needs the role admin for the tenant of "${topic}"`);
  }
  const before = tenants.all.get(tenant)?.received.find((one) => one.topic === topic);
  return {
    changes: [changeOf(`${topic} → ${tenant}`, before?.actions.join(), actions.join() || null)],
    managed: { object: managed.find('topics', topic) },
    apply: async () => {
      const masters = await mastersFor(call, owner);
      await changeUsers(masters, (address) => masters.direct.putGrant(address, grant));
      await tenants.refresh();
    },
  };
}
