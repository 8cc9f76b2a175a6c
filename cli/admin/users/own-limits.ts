/** `gantry admin user limits`. */
import * as admin from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import { TENANT_LIMIT_NAMES } from '../../../protocol/bodies/mod.ts';
import { jsonText, rowsText } from '../../table.ts';
import type { Invocation } from '../invocation.ts';
import { type Selection, showLimits, withMasters } from './users.ts';

const userColumns: Columns<admin.OwnLimitsRow> = {
  USER: ({ user }) => user,
  'QUOTA ON EACH BROKER': ({ quota }) => showLimits(quota),
  TENANT: ({ tenant }) => tenant?.name ?? '-',
  PREFIXES: ({ tenant }) => tenant?.prefixes.join(',') ?? '-',
  BROKERS: ({ brokers }) => brokers.join(','),
};

export async function showOwnLimits(invocation: Invocation, selection: Selection): Promise<void> {
  const { form } = invocation;
  const rows = await withMasters(invocation, selection, admin.listOwnLimits);
  if (form === 'json') return invocation.print(jsonText(rows));
  const tables = rows.flatMap((row) => [
    rowsText(form, [row], userColumns),
    ...(row.tenant === undefined ? [] : [useText(invocation, row.tenant)]),
  ]);
  invocation.print(tables.join('\n\n'));
}

export function useText(
  { form }: Invocation,
  { limits, use }: Pick<admin.TenantRow, 'limits' | 'use'>,
): string {
  const rows = TENANT_LIMIT_NAMES.map((name) => ({ name }));
  return rowsText(form, rows, {
    WHAT: ({ name }) => name,
    USE: ({ name }) => String(use[name] ?? 0),
    LIMIT: ({ name }) => String(limits[name] ?? 'not set'),
  });
}
