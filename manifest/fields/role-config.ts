/**
 * `config` (the keys of a role's file that have no field in the spec), and the rules for `overrides`.
 */
import Type from 'typebox';
import type { Rule } from '../schema/rule.ts';

export const configField = () =>
  Type.Unsafe<Readonly<Record<string, string>>>({
    type: 'object',
    additionalProperties: { type: 'string', maxLength: 4096 },
    propertyNames: {
      pattern: '^[a-zA-Z][a-zA-Z0-9]*$',
      maxLength: 100,
      expected: 'the name of an option',
    },
    maxProperties: 100,
    default: {},
    description: "Options of the role's own file, by RocketMQ's names; values are text.",
  });

/** Forbids `key` in `config`; `why` names the field to use instead, or the reason. */
export function reservedRule(key: string, why: string): Rule {
  return {
    path: `spec.config.${key}`,
    at: 'config',
    cel: `!has(self.${key})`,
    message: `leave it out: ${why}`,
  };
}

/** Forbidden keys, each with the field to use instead or the reason. */
export type ReservedKeys = Readonly<Record<string, string>>;

/** Forbids overriding the containers or the labels. Other objects select the pods by the labels. */
export const overrideRules: readonly Rule[] = [
  {
    path: 'spec.overrides.pod.spec.containers',
    cel: '!has(self.overrides) || !has(self.overrides.pod) || !has(self.overrides.pod.spec) || !has(self.overrides.pod.spec.containers)',
    message: 'a merge patch replaces the whole list of containers; use `pod` and `pod.sidecars`',
  },
  {
    path: 'spec.overrides.pod.metadata.labels',
    cel: '!has(self.overrides) || !has(self.overrides.pod) || !has(self.overrides.pod.metadata) || !has(self.overrides.pod.metadata.labels)',
    message: 'labels select the pods of a component; add more of them under `pod.labels`',
  },
];
