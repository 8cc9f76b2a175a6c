/** What holds for a request stands in its row. A list of names elsewhere would miss a new request. */
import * as protocol from '../../protocol/mod.ts';
import { beside } from '../architecture.ts';
import { eachFile, isTest, place, type Rule } from './rule.ts';

const names = new Set(
  [protocol.brokerRequests, protocol.nameServerRequests, protocol.controllerRequests].flatMap(
    Object.keys,
  ),
);

export const requestLists: Rule = eachFile('.ts', ({ path, text }) => {
  if (isTest(path) || beside.includes(path.split('/')[0] ?? '')) return [];
  return [...text.matchAll(/\[\s*'(\w+)',\s*'(\w+)'/g)]
    .filter(([, first = '', second = '']) => names.has(first) && names.has(second))
    .map(({ index }) => `${place(path, text, index)} lists requests: give their rows a column`);
});
