/** Inputs for the routes of the dashboard that name what a team has, in every field. */
import type { Route } from '../../../dashboard/mod.ts';
import { PROPERTY } from '../../../protocol/mod.ts';
import type { Copy } from './teams.ts';

export type Input = Readonly<Record<string, unknown>>;

/** The fields that can name something of a team, with the ways to name a copy of a message. */
export const NAMING: Readonly<Record<string, (copy: Copy) => readonly unknown[]>> = {
  topic: ({ group, topic }) => [topic, group, `%LMQ%$${group}$one`],
  // The second is a group that only team B has, or a name that is close to it.
  group: ({ group }) => [group, group.replace(/-.*/, '-guest')],
  liteParent: ({ group }) => [group],
  name: ({ group }) => ['one', `%LMQ%$${group}$one`],
  text: ({ group, id }) => [id, `${group}-id`, `${group}-key`, 'common', 'team', '@'],
  search: ({ group }) => [group, 'team'],
  ids: ({ group, id }) => [[id], [`${group}-id`]],
  handle: ({ handle }) => [handle],
  cursor: ({ group, queueOffset }) => [group, `group=${queueOffset}`],
  clientId: ({ group }) => [`host@${group}`],
  user: ({ group }) => ['-user', '-outsider'].map((end) => group.replace(/-.*/, end)),
  tenant: ({ group }) => [group.replace(/-.*/, '')],
  resource: ({ group }) => [`Topic:${group.replace(/-.*/, '-*')}`],
  properties: ({ group }) =>
    group === 'teamb-plain'
      ? Object.values(PROPERTY).flatMap((key) => [{ [key]: group }, { [key]: `%LMQ%${group}` }])
      : [{}],
};

/** The values of other fields that are always given. */
export const USUAL: Input = {
  brokerName: 'group',
  broker: 'group',
  server: 'names0:9876',
  body: 'teama-sent-body',
  offsets: [{ brokerName: 'group', queueId: 0, offset: 1 }],
  key: 'fileReservedTime',
  value: '50',
  password: 'new-password',
  actions: ['Pub'],
  readQueues: 2,
  retries: 3,
  messages: "version = 'v2'",
  consumers: 'canary',
  clean: true,
  id: 'none',
};

/** Fields with free text that names no topic, group or message. */
export const HARMLESS =
  'certificateSubject tokenSubject cluster keys messageGroup messageType sourceIps sql tag to'.split(
    ' ',
  );

export function fieldsOf({ input }: Route) {
  const { required = [] } = input as { required?: string[] };
  return Object.entries(input.properties as Record<string, { type?: string; enum?: string[] }>).map(
    ([field, { type, enum: choices }]) => ({
      field,
      type,
      choices,
      isRequired: required.includes(field),
    }),
  );
}

/** The inputs for each copy, and each with one field that names a copy of the other side. */
export function inputsOf(route: Route, sides: readonly (readonly Copy[])[]): Input[] {
  const fields = fieldsOf(route);
  const inputs = sides.flatMap((copies) =>
    copies.flatMap((copy, at) => {
      const usual: Input = { ...USUAL, queueId: copy.queueId, queueOffset: copy.queueOffset };
      const base = Object.fromEntries(
        fields.map(({ field, choices, isRequired }) => [
          field,
          usual[field] ??
            (isRequired ? (NAMING[field]?.(copy)[0] ?? choices?.[0] ?? 'last') : undefined),
        ]),
      );
      const named = fields.flatMap(({ field }) =>
        sides
          .flatMap((side) => NAMING[field]?.(side[at] ?? copy) ?? [])
          .map((value) => ({ ...base, [field]: value })),
      );
      const chosen = fields.flatMap(({ field, choices = [] }) =>
        choices.map((value) => ({
          ...base,
          [field]: value,
          ...(field === 'by' && { topic: copy.topic, text: 'common' }),
        })),
      );
      return [base, ...named, ...chosen];
    }),
  );
  return Array.from(
    new Set(inputs.map((one) => JSON.stringify(one))),
    (one) => JSON.parse(one) as Input,
  );
}

export function spread<T>(all: readonly T[], countMax: number): T[] {
  const count = Math.min(all.length, countMax);
  return Array.from({ length: count }, (_, at) => all[Math.floor((at * all.length) / count)] as T);
}
