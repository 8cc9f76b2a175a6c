/** Makes the fields of the dashboard's forms from the table of operations, which the page cannot load. */
import { PERMISSIONS } from '../admin/mod.ts';
import { type Field, fieldsOf, operations } from '../admin/operations/mod.ts';
import type { Source } from './architecture.ts';

const CONTROLS: Readonly<Record<string, string>> = {
  integer: 'number',
  boolean: 'flag',
  array: 'words',
};

export function actionInputsFile(): Source {
  const actions = Object.entries(operations).flatMap(([action, { input }]) => [
    `  ${JSON.stringify(action)}: {`,
    ...fieldsOf(input)
      .filter(({ flag }) => !flag?.isCommandOnly)
      .map((field) => `    ${field.name}: ${JSON.stringify(controlOf(field))},`),
    '  },',
  ]);
  const lines = [
    '/** Made by `npm run generate` from `admin/operations/`. Do not edit. */',
    `export const PERMISSIONS = ${JSON.stringify(PERMISSIONS)} as const;`,
    '',
    'export const INPUTS = {',
    ...actions,
    '} as const;',
  ];
  return { path: 'dashboard/web/actions/inputs.ts', text: `${lines.join('\n')}\n` };
}

function controlOf({ flag, isRequired, schema }: Field) {
  return {
    type: schema.enum ?? CONTROLS[schema.type ?? ''] ?? 'text',
    isNeeded: isRequired || undefined,
    value: flag?.initial,
  };
}
