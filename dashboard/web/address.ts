/** A view's address is the path and query after `#` in the URL, so the page works under any prefix. */
import { Store, useStore } from './store.ts';

export type Query = Readonly<Record<string, string | number | undefined>>;

export interface View {
  readonly path: readonly string[];
  readonly query: Readonly<Record<string, string | undefined>>;
}

interface Place {
  readonly topic: string;
  readonly brokerName: string;
  readonly queueId: number;
  readonly queueOffset: number;
}

const view = new Store(readView());
addEventListener('hashchange', () => view.set(readView()));

export function useView(): View {
  return useStore(view);
}

export function addressOf(path: readonly (string | number)[], query: Query = {}): string {
  const pairs = Object.entries(query).filter(([, value]) => value !== undefined && value !== '');
  const search = new URLSearchParams(pairs.map(([key, value]) => [key, String(value)])).toString();
  return `/${path.map(encodeURIComponent).join('/')}${search && '?'}${search}`;
}

export function linkTo(path: readonly (string | number)[], query?: Query): string {
  return `#${addressOf(path, query)}`;
}

export function pathOfMessage({ topic, brokerName, queueId, queueOffset }: Place) {
  return ['messages', topic, brokerName, queueId, queueOffset];
}

/** Changes a filter of the current view, without a new entry in the browser's history. */
export function changeQuery(changes: Query): void {
  history.replaceState(null, '', linkTo(view.value.path, { ...view.value.query, ...changes }));
  view.set(readView());
}

function readView(): View {
  const [path = '', ...search] = location.hash.slice(1).split('?');
  return {
    path: path.split('/').filter(Boolean).map(decoded),
    query: Object.fromEntries(new URLSearchParams(search.join('?'))),
  };
}

/** Tolerates invalid escapes, because people type names such as `%RETRY%billing` unencoded. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
