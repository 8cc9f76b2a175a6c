/** The results of a campaign as a table in Markdown, one line a fault. README.md explains the columns. */
import { markdownTable } from '../report.ts';
import type { Result, Strike } from './campaign.ts';

type Column = (result: Result) => string | number;

/** The median and the maximum over the strikes, in seconds. */
function seconds(find: (strike: Strike) => number | undefined): Column {
  return ({ strikes }) => {
    const sorted = strikes.flatMap((strike) => find(strike) ?? []).toSorted((a, b) => a - b);
    const both = [sorted[Math.floor(sorted.length / 2)], sorted.at(-1)];
    return both.flatMap((ms) => (ms === undefined ? [] : (ms / 1000).toFixed(2))).join(' / ');
  };
}

const columns: Readonly<Record<string, Column>> = {
  fault: ({ name }) => name,
  strikes: ({ strikes }) => strikes.length,
  acknowledged: ({ acknowledged }) => acknowledged,
  changes: ({ changes }) => changes,
  violations: ({ violations }) => violations.length,
  lost: ({ lost }) => lost,
  skipped: ({ skipped }) => skipped,
  undone: ({ undone }) => undone,
  rewound: ({ rewound }) => rewound,
  duplicates: ({ duplicates }) => duplicates,
  repeats: (it) => [it.consumedAgain, it.delayedAgain, it.timedAgain].join(' / '),
  elections: ({ strikes }) => Math.max(...strikes.map(({ elections }) => elections)),
  'replaced after': seconds(({ replacedMs }) => replacedMs),
  outage: seconds(({ outageMs }) => outageMs.default),
  'prompt outage': seconds(({ outageMs }) => outageMs.prompt),
  'consumer pause': ({ consumerPauseMs }) => (consumerPauseMs / 1000).toFixed(2),
};

export function table(results: readonly Result[]): string {
  return markdownTable(columns, results);
}
