/** Draws the layers from the table that the architecture test enforces. */
import { beside, folderOf, layers, mayImport } from './architecture.ts';
import { inside } from './parts.ts';
import { page } from './reference.ts';

/** The picture of the components, between the two markers in ARCHITECTURE.md. */
export function drawLayers(): string {
  return [
    '```',
    ...picture(layers.map((names) => names.map(folderOf))),
    '',
    ` beside   ${beside.map(folderOf).join('   ')}`,
    '```',
  ].join('\n');
}

/** What each component, and each part of a component, may import. */
export function layersPage(): string {
  return page('Layers', [
    'What each component and each of its parts may import. Imports point from higher layers to lower',
    'ones. The tables are in `tools/architecture.ts` and `tools/parts.ts`, and a test enforces them.',
    '',
    drawLayers(),
    '',
    ...table('component', layers, mayImport),
    ...Object.entries(inside).flatMap(([component, inner]) => [
      '',
      `## Inside \`${component}/\``,
      '',
      '```',
      ...picture(inner.layers),
      '```',
      '',
      ...table('part', inner.layers, inner.mayImport),
    ]),
  ]);
}

type Rows = readonly (readonly string[])[];

function picture(rows: Rows): string[] {
  return rows.map((names, index) => ` ${rows.length - 1 - index}   ${names.join('   ')}`);
}

function table(
  what: string,
  rows: Rows,
  below: Readonly<Record<string, readonly string[]>>,
): string[] {
  const imports = rows.flat().map((name) => {
    return `| ${shown(name)} | ${(below[name] ?? []).map(shown).join(', ') || 'nothing'} |`;
  });
  return [`| ${what} | may import |`, '| --- | --- |', ...imports];
}

function shown(name: string): string {
  return name.includes('.') ? `\`${name}\`` : `\`${name}/\``;
}

const OPENING = '<!-- layers -->';
const CLOSING = '<!-- /layers -->';

/** Returns `text` with a new picture between its markers. */
export function withLayers(text: string): string {
  const start = text.indexOf(OPENING);
  const end = text.indexOf(CLOSING);
  if (start === -1 || end < start) {
    throw new Error(`Cannot draw the layers: expected the markers ${OPENING} and ${CLOSING}`);
  }
  return `${text.slice(0, start + OPENING.length)}\n${drawLayers()}\n${text.slice(end)}`;
}
