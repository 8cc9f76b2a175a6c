/**
 * A dashboard signs requests as its own user. A header field names the person for whom the dashboard
 * calls, and lists that person's rules. A request must pass the rules of both the user and the person,
 * so the field can only take rights away.
 */
import {
  type Action,
  type Command,
  Failure,
  isSystemTopic,
  type RequestRow,
} from '../../protocol/mod.ts';
import { isReadOfTool } from './needs.ts';
import { findRule, type Need, type Rule, rulesOf } from './rules.ts';

export interface NamedPerson {
  readonly name: string;
  readonly rules: readonly Rule[];
}

/** Any user can send the header field. These two limits bound the work that one request can cause. */
const FIELD_LENGTH_MAX = 262_144;
const NEEDS_MAX = 100;

/**
 * Builds the header field, in ASCII. `allowed` maps actions, such as `Get,List`, to their resources.
 * `administered` is the only tenant whose users and grants the person may manage.
 */
export function formatPerson(
  name: string,
  allowed: Readonly<Record<string, readonly string[]>>,
  administered?: string,
): string {
  const parts = Object.entries(allowed).map(([actions, resources]): [string, string] => [
    actions,
    resources.join(' '),
  ]);
  if (administered !== undefined) parts.unshift(['tenant', administered]);
  return new URLSearchParams([['name', name], ...parts]).toString();
}

/** Throws a `Failure`. */
export function parsePerson(field: string): NamedPerson {
  if (field.length > FIELD_LENGTH_MAX) {
    throw new Failure(
      'NoPermission',
      `Cannot use the rules of this person: they have ${field.length} characters, the limit is ${FIELD_LENGTH_MAX}`,
    );
  }
  const parts = new URLSearchParams(field);
  const entries = [...parts].flatMap(([key, resources]) => {
    if (key === 'name' || key === 'tenant' || resources === '') return [];
    // Only eight actions exist, so ignore the rest of a longer list.
    const actions = key.slice(0, 64).split(',', 8);
    return resources.split(' ').map((resource) => ({ resource, actions, decision: 'Allow' }));
  });
  return { name: parts.get('name') ?? '', rules: rulesOf([{ entries }]) };
}

export function findNameOfPerson(field = ''): string | undefined {
  return new URLSearchParams(field.slice(0, FIELD_LENGTH_MAX)).get('name') ?? undefined;
}

export function findTenantOfPerson(field = ''): string | undefined {
  return new URLSearchParams(field.slice(0, FIELD_LENGTH_MAX)).get('tenant') ?? undefined;
}

/** The first need that the person's rules deny. More than `NEEDS_MAX` needs are always denied. */
export function findUnmetNeed({ rules }: NamedPerson, needs: readonly Need[]): Need | undefined {
  return needs[NEEDS_MAX] ?? needs.find((need) => !allows(rules, need));
}

/**
 * The actions that a person needs for a request. They differ from a user's actions in three cases:
 * - Viewing users needs an admin's `Update`, because every person has `Get` on the cluster.
 * - Moving offsets needs only `Sub`, so that it also works on a topic granted by another tenant.
 * - Viewing the messages of a queue needs only `Get`.
 */
export function actionsOfPerson(
  request: string,
  { actions = [] }: RequestRow,
  command: Command,
): readonly Action[] {
  if (request.startsWith('AUTH_')) return ['update'];
  if (request === 'INVOKE_BROKER_TO_RESET_OFFSET') return ['sub', 'update'];
  return request === 'PULL_MESSAGE' &&
    isReadOfTool(request, command.fields['consumerGroup'], command)
    ? ['get']
    : actions;
}

/** Only a rule for all names or for the exact name covers a system topic. A prefix rule does not. */
function allows(rules: readonly Rule[], need: Need): boolean {
  const rule = findRule(rules, need, '');
  if (need.type !== 'Topic' || !isSystemTopic(need.name)) return rule !== undefined;
  return rule?.isPrefix === false || findRule(rules, { ...need, name: '' }, '') !== undefined;
}
