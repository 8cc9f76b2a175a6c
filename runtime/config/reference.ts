/** Converts a table of options to the reference page and to a JSON schema. */

import { isDerived, type Option, type Options } from './options.ts';
import { environmentName, type Missing, type Schema } from './schema.ts';

export function toMarkdown({ role, options, elsewhere }: Schema<Options>): string {
  const rows = Object.entries(options)
    .toSorted(([left], [right]) => (left < right ? -1 : 1))
    .map(([name, option]) => {
      const change = option.live ? 'live' : 'restart';
      const of = option.bounds === '' ? option.type : `${option.type}: ${option.bounds}`;
      return row([`\`${name}\``, of, showFallback(option), change, option.doc]);
    });
  const missing = (keys: Readonly<Record<string, Missing>>): string[] => {
    const rows = Object.entries(keys).filter(([key]) => !Object.hasOwn(options, key));
    if (rows.length === 0) return ['None.'];
    return [
      '| Key | Default | Reason |',
      '| --- | --- | --- |',
      ...rows.map(([key, { fallback, reason }]) => {
        return row([`\`${key}\``, fallback === undefined ? 'unset' : `\`${fallback}\``, reason]);
      }),
    ];
  };
  return [
    `# Options of the ${role}`,
    '',
    'Set options in the file (`-c`), in the environment, or as `key=value` on the command line. Each',
    `overrides the ones before it. In the environment, \`listenPort\` is \`${environmentName(role, 'listenPort')}\`.`,
    'A *live* option may also be changed while the process runs.',
    '',
    '| Option | Type | Default | Change | Meaning |',
    '| --- | --- | --- | --- | --- |',
    ...rows,
    '',
    '## Refused unless left at their default',
    '',
    ...missing(elsewhere.refused),
    '',
    '## Accepted without effect',
    '',
    'Named in the log, with the reason, unless left at their default.',
    '',
    ...missing(elsewhere.unsupported ?? {}),
    '',
    ...(elsewhere.ignored.length === 0 ? [] : [...REST, '']),
  ].join('\n');
}

/** The options as a JSON schema that allows no other members. */
export function toJsonSchema({ options }: Schema<Options>): object {
  const properties = Object.entries(options).map(([name, { schema, doc, fallback }]) => {
    const value = typeof fallback === 'object' ? undefined : fallback;
    return [name, { ...schema, description: doc, ...(value !== undefined && { default: value }) }];
  });
  return {
    $schema: 'https://json-schema.org/draft/2020-12/schema',
    type: 'object',
    additionalProperties: false,
    properties: Object.fromEntries(properties) as object,
  };
}

const REST = [
  'All other keys of RocketMQ 3 to 5 are accepted too, and named in the log: they configure things',
  'that Gantry does not have. For unknown keys and wrong values, see [Mistakes in files](../guides/rocketmq-files.md#mistakes-in-files).',
  '',
  'A number out of bounds is replaced by the nearest bound, with a log message. Ports are an exception.',
];

function showFallback(option: Option<unknown>): string {
  if (isDerived(option.fallback)) return option.fallback.says;
  const printed = option.print(option.fallback);
  return printed === '' ? 'empty' : `\`${printed}\``;
}

function row(cells: readonly string[]): string {
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
}
