/** The messages between a command and the supervisor of a cluster: JSON lines on a socket. */

import type { Duplex } from 'node:stream';
import type { ExitName } from '../../runtime/command/mod.ts';
import type { Desired } from '../state-folder.ts';
import type { PodState, PodStatus } from './pod-process.ts';

export type Request =
  | { readonly want: 'status' }
  /** Changes the cluster, then reports every change until all pods are ready or stopped. */
  | { readonly want: 'apply'; readonly desired: Desired }
  | { readonly want: 'down' }
  | { readonly want: 'stop' | 'start' | 'kill'; readonly pod: string };

/** The supervisor answers with any number of events, followed by the result. */
export type Message =
  | { readonly event: PodStatus }
  | { readonly done: ClusterStatus }
  | { readonly failed: { readonly exit: ExitName; readonly message: string } };

/** The output of `gantry status --output json`. */
export interface ClusterStatus {
  readonly cluster: string;
  readonly version: string;
  /** host:port */
  readonly nameServers: readonly string[];
  readonly supervisor: number | null;
  readonly pods: readonly PodLine[];
}

export interface PodLine {
  readonly name: string;
  readonly role: string;
  /** Whether this broker is the master; null for other roles, or if no name server reports it. */
  readonly master: boolean | null;
  /** Present only if the other site serves the broker's group. */
  readonly standby?: true;
  /** The name of the broker's group as clients know it; null if the broker does not answer. */
  readonly group: string | null;
  /**
   * Whether this broker is in the SyncStateSet; null for other roles, or if no controller reports
   * it.
   */
  readonly inSync: boolean | null;
  readonly pid: number | null;
  readonly address: string;
  readonly ready: boolean;
  readonly state: PodState;
  readonly restarts: number;
  readonly dataFolder: string;
  /** host:port of `/metrics`, `/livez` and `/readyz`. */
  readonly management: string;
  /** Why the pod does not run although it should: how it ended, and when it starts again. */
  readonly why: string | null;
}

/** Maximum length of a line. A peer that sends more is not a Gantry process. */
const LINE_CHARACTERS_MAX = 16 * 1024 * 1024;

export function sendLine(socket: Duplex, value: unknown): void {
  if (socket.writable) socket.write(`${JSON.stringify(value)}\n`);
}

/** Calls `take` with each value. Closes the connection if a line is not JSON or is too long. */
export function onLines(socket: Duplex, take: (value: unknown) => void): void {
  let rest = '';
  socket.setEncoding('utf8');
  socket.on('data', (text: string) => {
    const lines = (rest + text).split('\n');
    rest = lines.pop() ?? '';
    if (rest.length > LINE_CHARACTERS_MAX) {
      socket.destroy(new Error('A line without an end'));
      return;
    }
    for (const line of lines) {
      let value: unknown;
      try {
        value = JSON.parse(line);
      } catch (error) {
        socket.destroy(error as Error);
        return;
      }
      take(value);
    }
  });
}
