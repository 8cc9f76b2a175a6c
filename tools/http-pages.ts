/** The reference of the proxy's HTTP interface: a page, and the OpenAPI description that it serves. */
import { describeApi, type Fields, HTTP_ERRORS, type Operation, operations } from '../proxy/mod.ts';
import type { Source } from './architecture.ts';
import { code, table } from './markdown.ts';
import { page } from './reference.ts';

export function httpFiles(): Source[] {
  const errors = Object.entries(HTTP_ERRORS).map(([status, { doc }]) => [status, doc]);
  const text = page('The HTTP interface', [
    'The operations of a proxy with `httpEnabled=true`. [The guide](../guides/http.md) shows how to use',
    'them. [openapi.json](openapi.json) has the same for programs.',
    ...Object.entries(operations).flatMap(([name, row]) => sectionOf(name, row)),
    '',
    '## Errors',
    '',
    'The body of an error has a `code` and a `message`. With 429, 503 and 504 comes `Retry-After`.',
    '',
    ...table(['Status', 'Meaning'], errors),
  ]);
  return [
    { path: 'docs/reference/http.md', text },
    { path: 'docs/reference/openapi.json', text: `${JSON.stringify(describeApi(), null, 2)}\n` },
  ];
}

function sectionOf(name: string, row: Operation): string[] {
  const headers = Object.entries(row.headers).map(([header, doc]) => {
    return ['header', code(header.replace(/-$/, '-…')), 'string', doc];
  });
  const rows = [
    ...rowsOf('query', row.query.members),
    ...headers,
    ...rowsOf('body', typeof row.body === 'string' ? undefined : row.body.members),
    ...rowsOf('response', row.response.members),
  ];
  return [
    '',
    `## ${name}`,
    '',
    code(`POST ${row.path}`),
    '',
    `${row.summary} It needs the rights of the gRPC call ${code(row.call)}.`,
    '',
    ...table(['In', 'Name', 'Type', 'Meaning'], rows),
  ];
}

function rowsOf(place: string, fields: Fields = {}, prefix = ''): string[][] {
  return Object.entries(fields).flatMap(([name, { doc, isRequired, members, schema }]) => {
    const type = `${String(schema['type'])}${isRequired ? '' : ', optional'}`;
    const inner = `${prefix}${name}${schema['type'] === 'array' ? '[]' : ''}.`;
    return [[place, code(prefix + name), type, doc], ...rowsOf(place, members, inner)];
  });
}
