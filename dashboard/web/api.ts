/** Calls the HTTP API, and keeps the data of the views up to date. */
import { useEffect, useState } from 'preact/hooks';
import { allowsUse, ROLES, type Role, type TopicUse } from '../api/roles.ts';
import type { Session } from './answers.ts';
import { Store, useStore } from './store.ts';

export class Problem extends Error {
  /** The API's error code, or `Offline` if the dashboard itself has not answered. */
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

export interface Reading<T> {
  /** The last data is kept while a newer answer is loading, and if loading fails. */
  readonly data?: T | undefined;
  readonly problem?: Problem | undefined;
  readonly isLoading: boolean;
}

export const session = new Store<Session | undefined>(undefined);
/** Counts the changes that this page has made. Each change makes all views reload their data. */
export const changes = new Store(0);

/** Sends GET, or POST if there is a body. `address` comes from `addressOf`. Rejects with a `Problem`. */
export async function call<T>(address: string, body?: object, signal?: AbortSignal): Promise<T> {
  const post = body && {
    method: 'POST',
    body: JSON.stringify(body),
    headers: { 'content-type': 'application/json' },
  };
  let response: Response;
  let answer: unknown;
  try {
    response = await fetch(`api${address}`, { ...post, signal: signal ?? null });
    answer = await response.json();
  } catch {
    throw new Problem('Offline', '');
  }
  if (response.ok) return answer as T;
  const { code = 'Offline', message = '' } = answer as Partial<Problem>;
  if (code === 'NotLoggedIn' && session.value) session.set({ ...session.value, person: null });
  throw new Problem(code, message);
}

/** Loads `address`, and reloads it every `refreshMs` while the page is visible. */
export function useApi<T>(address: string | undefined, refreshMs?: number): Reading<T> {
  const [reading, setReading] = useState<Omit<Reading<T>, 'isLoading'> & { address?: string }>({});
  const changeCount = useStore(changes);
  useEffect(() => {
    if (address === undefined) return undefined;
    const stopper = new AbortController();
    let timer: number | undefined;
    const read = async (isFirst: boolean): Promise<void> => {
      if (isFirst || !document.hidden) {
        const result = await call<T>(address, undefined, stopper.signal).then(
          (data) => ({ data, problem: undefined }),
          (problem: Problem) => ({ problem }),
        );
        if (stopper.signal.aborted) return;
        setReading((old) => ({
          data: old.address === address ? old.data : undefined,
          address,
          ...result,
        }));
      }
      if (refreshMs !== undefined) timer = setTimeout(() => void read(false), refreshMs);
    };
    void read(true);
    return () => {
      stopper.abort();
      clearTimeout(timer);
    };
  }, [address, refreshMs, changeCount]);
  const isLoading = reading.address !== address;
  return { data: reading.data, problem: isLoading ? undefined : reading.problem, isLoading };
}

/**
 * Whether the person has a role for a topic or group, or for all names if `name` is left out. If `use`
 * is given, a topic that is granted to the person's tenant counts too.
 */
export function may(role: Role, name?: string, use?: TopicUse): boolean {
  const owner = name?.replace(/^%(?:RETRY|DLQ)%/, '');
  const matches = (pattern: string): boolean =>
    pattern.endsWith('*') ? owner?.startsWith(pattern.slice(0, -1)) === true : owner === pattern;
  return (session.value?.person?.grants ?? []).some(
    (grant) =>
      ROLES.indexOf(grant.role) >= ROLES.indexOf(role) &&
      (grant.names === null ||
        name === '' ||
        grant.names.some(matches) ||
        (use && grant.received?.some((one) => one.topic === name && allowsUse(one, use)))),
  );
}

/** Like `may`, but false in read-only mode. The name `''` means "for at least one name". */
export function mayChange(role: Role, name?: string, use?: TopicUse): boolean {
  return session.value?.isReadOnly === false && may(role, name, use);
}

export function tenantsOf(role: Role): string[] {
  const grants = session.value?.person?.grants ?? [];
  const enough = grants.filter((grant) => ROLES.indexOf(grant.role) >= ROLES.indexOf(role));
  return [...new Set(enough.flatMap(({ tenant }) => tenant ?? []))];
}

/** Whether the person may change this tenant's users and grants, or some tenant's if none is given. */
export function mayAdminister(tenant?: string): boolean {
  const isAdmin = may('admin') || tenantsOf('admin').some((one) => one === (tenant ?? one));
  return session.value?.isReadOnly === false && isAdmin;
}

export function seesCluster(): boolean {
  return session.value?.person?.grants.some(({ tenant }) => tenant === undefined) === true;
}
