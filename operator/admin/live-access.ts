/**
 * `ClusterAccess` over the remoting protocol.
 *
 * Bounds: `CONNECTIONS_MAX` connections; a call ends after two seconds unless it has a timeout of its
 * own, and sooner for a process that did not answer before (`answer-timeouts.ts`).
 */

import { BrokerInspector, DirectAdmin, UserAdmin } from '../../client/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { startPolling } from './call-results.ts';
import type { Caller, ClusterAccess } from './cluster-access.ts';
import { metadataCalls } from './metadata-calls.ts';
import { scalingCalls } from './scaling-calls.ts';
import { controllerCalls, serverCalls } from './server-calls.ts';
import { siteCalls } from './site-calls.ts';
import { userCalls } from './user-calls.ts';

const CONNECTIONS_MAX = 256;
/** The connections of a caller are closed when no reconcile has used it for this time. */
const CALLER_IDLE_MS = 600_000;
const TIMEOUTS = { connectTimeoutMs: 1000, callTimeoutMs: 2000 };

interface Opened {
  readonly access: ClusterAccess;
  readonly close: () => Promise<unknown>;
}

/** By the text of their caller. Shared by all of them. */
type Callers = Map<string, Opened & { readonly usedMs: number }>;

/** Access to running processes; close it by disposing of it. */
export function liveAccess(runtime: Runtime): ClusterAccess {
  return open(runtime, {}, new Map()).access;
}

function open(runtime: Runtime, caller: Caller, callers: Callers): Opened {
  const options = { ...TIMEOUTS, ...caller, connectionsMax: CONNECTIONS_MAX };
  const admin = DirectAdmin.start(runtime, options);
  const inspector = BrokerInspector.start(runtime, options);
  const users = UserAdmin.start(runtime, options);
  const poll = startPolling();
  const close = () => Promise.all([admin.close(), inspector.close(), users.close()]);
  const access: ClusterAccess = {
    ...serverCalls(admin, poll),
    ...controllerCalls(admin, poll),
    ...metadataCalls(admin),
    ...userCalls(users),
    ...siteCalls({ direct: admin, runtime }, poll),
    ...scalingCalls({ admin, inspector, users, signs: caller.credentials !== undefined }),
    as: (other) => accessOf(runtime, other, callers),
    [Symbol.asyncDispose]: async () => {
      await Promise.all([close(), ...Array.from(callers.values(), (one) => one.close())]);
    },
  };
  return { access, close };
}

function accessOf(runtime: Runtime, caller: Caller, callers: Callers): ClusterAccess {
  const nowMs = runtime.clock.monotonicMs();
  for (const [old, { close, usedMs }] of callers) {
    if (nowMs - usedMs > CALLER_IDLE_MS && callers.delete(old)) void close();
  }
  const key = JSON.stringify(caller);
  const opened = callers.get(key) ?? open(runtime, caller, callers);
  callers.set(key, { ...opened, usedMs: nowMs });
  return opened.access;
}
