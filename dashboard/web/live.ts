/**
 * Keeps the overview up to date with one event stream. A hidden tab closes its stream, because a
 * browser opens only six connections to a host.
 */
import type { Overview, Session } from './answers.ts';
import { call, session } from './api.ts';
import { Store } from './store.ts';

/** After this long without an event, the stream counts as broken. The server sends one every 2 s. */
const SILENCE_MS = 6000;
const RETRY_MS = 1500;

export const overview = new Store<Overview | undefined>(undefined);
export const isOffline = new Store(false);

/** Receives updates of the overview until the returned function is called. */
export function followCluster(): () => void {
  let source: EventSource | undefined;
  let timer: number | undefined;
  const close = (): void => {
    source?.close();
    clearTimeout(timer);
  };
  const fail = (): void => {
    close();
    isOffline.set(true);
    timer = setTimeout(open, RETRY_MS);
    // Checks whether the session has ended, because the stream does not say why it was refused.
    call<Session>('/session').then(
      (current) => current.person === null && session.set(current),
      () => undefined,
    );
  };
  function open(): void {
    close();
    if (document.hidden && overview.value !== undefined) return;
    let hasWorked = false;
    source = new EventSource('api/events');
    timer = setTimeout(fail, SILENCE_MS);
    source.addEventListener('message', ({ data }: MessageEvent<string>) => {
      hasWorked = true;
      clearTimeout(timer);
      timer = setTimeout(fail, SILENCE_MS);
      if (isOffline.value) isOffline.set(false);
      show(JSON.parse(data) as Overview);
    });
    // The server ends each stream after a while. So if the stream worked, reconnect at once.
    source.addEventListener('error', () => (hasWorked ? open() : fail()));
  }
  document.addEventListener('visibilitychange', open);
  open();
  return () => {
    document.removeEventListener('visibilitychange', open);
    close();
    overview.set(undefined);
  };
}

/** Shows the overview, and updates the session's grants: a tenant's prefixes may have changed. */
function show(next: Overview): void {
  overview.set(next);
  const current = session.value;
  const { grants } = next;
  if (current?.person && JSON.stringify(current.person.grants) !== JSON.stringify(grants)) {
    session.set({ ...current, person: { ...current.person, grants } });
  }
}
