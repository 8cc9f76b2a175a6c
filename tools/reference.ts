/**
 * Makes the pages of `docs/reference/` from the tables that the code uses, so that the pages
 * describe exactly what exists.
 */
import type { Command } from 'commander';
import {
  brokerRequests,
  clientRequests,
  containerRequests,
  controllerRequests,
  dledgerRequests,
  failures,
  type HeaderCodec,
  nameServerRequests,
  type RequestTable,
  responseCodeName,
} from '../protocol/mod.ts';
import { exitCodes } from '../runtime/command/mod.ts';
import { type Options, type Schema, toMarkdown } from '../runtime/config/mod.ts';
import type { Rows } from '../runtime/metrics/mod.ts';
import { commandLines } from './commands.ts';
import { code, table } from './markdown.ts';
import type { RequestState } from './served-requests.ts';
import type { MetricsTable } from './tables.ts';

export type StateOf = (name: string) => RequestState;

const always: StateOf = () => 'yes';

/** `ofBroker` says how the broker of this version treats a request. */
export function requestsPage(ofBroker: StateOf): string {
  const tables: readonly (readonly [string, RequestTable, StateOf?])[] = [
    ['The name server', nameServerRequests, always],
    ['The broker', brokerRequests, ofBroker],
    ['A broker of a DLedger group, at its port in `dLegerPeers`', dledgerRequests, always],
    ['A client, asked by a broker', clientRequests],
    ['The controller', controllerRequests, always],
    ['A container of brokers', containerRequests, always],
  ];
  return page('Requests', [
    'Every request of the remoting protocol: its code, who may be asked, and the fields of its header',
    'both ways. A field with `?` may be left out; `name=key` is called `key` on the wire. *Here* says',
    'whether this version serves it. If not, it is answered like an unknown code. With authorization,',
    'a user *needs* that action on each topic and group of the request, or else on the cluster.',
    ...tables.flatMap(([heading, requests, stateOf]) => [
      '',
      `## ${heading}`,
      '',
      ...requestTable(requests, stateOf),
    ]),
  ]);
}

function requestTable(requests: RequestTable, stateOf?: StateOf): readonly string[] {
  const rows = Object.entries(requests)
    .toSorted(([, left], [, right]) => left.code - right.code)
    .map(
      ([
        name,
        { code: number, doc, servedBy, actions, onlyFrom, request, response, oneway, bodyLimit },
      ]) => [
        String(number),
        `${code(name)}: ${doc}${oneway === true ? ' Never answered.' : ''}`,
        ...(stateOf === undefined ? [] : [stateOf(name)]),
        servedBy.join(', '),
        onlyFrom === undefined ? (actions?.join(' or ') ?? '') : `to be a ${onlyFrom}`,
        fields(request),
        bodyLimit === undefined ? '' : `${bodyLimit.bytesMax / 2 ** 20} MiB`,
        fields(response),
      ],
    );
  const here = stateOf === undefined ? [] : ['Here'];
  return table(
    [
      'Code',
      'Request',
      ...here,
      'Served by',
      'Needs',
      'Header',
      'Body, if above 64 KiB',
      'Header of the answer',
    ],
    rows,
  );
}

function fields({ rows }: HeaderCodec<unknown>): string {
  return rows
    .map(({ name, key, field }) => {
      return code(`${name}${key === name ? '' : `=${key}`}${field.required ? '' : '?'}`);
    })
    .join(' ');
}

interface FailureRow {
  readonly remoting: number;
  readonly grpc?: number;
  readonly retriable: boolean;
  readonly fate: string;
  readonly doc: string;
}

export function failuresPage(): string {
  const rows = Object.entries<FailureRow>(failures).map(
    ([name, { remoting, grpc, retriable, fate, doc }]) => [
      code(name),
      `${remoting} ${responseCodeName(remoting)}`,
      grpc === undefined ? '' : String(grpc),
      retriable ? 'yes' : 'no',
      code(fate),
      doc,
    ],
  );
  return page('Failures', [
    'Every failure that a client can be told about, with its code on each protocol, and whether',
    'another attempt may help.',
    '',
    'The refusal of a send has the header field `fate`. With `notStored`, no consumer will get the message',
    'from this request. With `unknown`, consumers may get it, or not.',
    '',
    ...table(['Failure', 'Remoting code', 'gRPC code', 'Try again', 'Fate', 'Meaning'], rows),
  ]);
}

export function metricsPage(metrics: readonly MetricsTable[]): string {
  return page('Metrics', [
    'Every series on `/metrics` of a role, besides those of the process (`process_…`, `nodejs_…`). Names',
    "and labels are RocketMQ's where it has them. Every series also carries what `metricsLabel` says.",
    ...metrics.flatMap(({ component, rows }) => ['', `## ${component}`, '', ...metricsTable(rows)]),
  ]);
}

function metricsTable(rows: Rows): readonly string[] {
  const cells = Object.entries(rows)
    .toSorted(([left], [right]) => (left < right ? -1 : 1))
    .map(([name, { kind, labels, doc, bounds }]) => [
      code(name),
      bounds.length === 0 ? kind : `${kind}: ${bounds.join(', ')}`,
      labels.map(code).join(' '),
      doc,
    ]);
  return table(['Metric', 'Kind', 'Labels', 'Meaning'], cells);
}

export function commandsPage(program: Command): string {
  return page('Commands', [
    'Each command prints the same text with `--help`.',
    '',
    ...commandLines(program).slice(0, -1),
  ]);
}

export function exitCodesPage(): string {
  return page('Exit codes', [
    'Every `gantry` command ends with one of these codes.',
    '',
    ...table(
      ['Code', 'Meaning'],
      Object.values(exitCodes).map((exit) => [String(exit.code), exit.doc]),
    ),
  ]);
}

export function optionsPage(schema: Schema<Options>): string {
  return `${NOTICE}\n\n${toMarkdown(schema)}`;
}

/** The first line of every generated page. */
export const NOTICE =
  '<!-- Made by `npm run generate` from the tables in the code: change those. -->';

export function page(heading: string, lines: readonly string[]): string {
  return [NOTICE, '', `# ${heading}`, '', ...lines, ''].join('\n');
}
