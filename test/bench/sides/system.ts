/** What the benchmark needs from a running side, whichever protocol it speaks. */
import type { BrokerPlace } from '../../processes/broker-process.ts';
import type { Load, Shape, Target } from '../load.ts';
import type { LoadProcess } from './load-process.ts';
import type { Processes } from './processes.ts';

/** Sides of one family can run the same parts. A prototype has only the send path. */
export type Family = 'gantry' | 'java' | 'kafka' | 'nats' | 'prototype';

export interface Setup {
  /** For the file of a RocketMQ broker. */
  readonly options?: BrokerPlace['options'];
  readonly copies?: 3;
  /** For a single broker, so that replicas can join later. */
  readonly hasController?: true;
  readonly isDledger?: true;
  /**
   * `tls`: clients use TLS. `users`: they sign in, and may use TLS. `production`: they do both, and
   * so do the servers among themselves, as far as they can.
   */
  readonly security?: 'tls' | 'users' | 'production';
  /** With `users`: a token and a certificate sign in too. */
  readonly hasProofs?: boolean;
}

export interface Place {
  readonly folder: string;
  /** Takes every process that the side starts. */
  readonly processes: Processes;
}

export interface Side {
  readonly family: Family;
  readonly isJvm: boolean;
  /** Resolves when the topic exists on an empty store, with all its copies. */
  start(setup: Setup, place: Place): Promise<System>;
}

export interface System {
  /** The servers that hold messages. Figures of CPU time and memory are their sums. */
  readonly pids: readonly number[];
  send(shape: Shape): Promise<Load>;
  /**
   * Sends to waiting consumers, and fails if they miss a message. `messagesPerSecond` and CPU time
   * refer to consumed messages, and a latency ends at the consumer.
   */
  deliver(shape: Shape): Promise<Load>;
  /** Reads the messages of `backlogRange` repeatedly. */
  read(shape: Shape): Promise<Load>;
  /** NaN if the side cannot tell. */
  storedCount(): Promise<number>;
}

/** A side that speaks RocketMQ's protocol. As a target, it is the master. */
export interface Bench extends System, Target {
  readonly nameServer: string;
  readonly storeFolder: string;
  readonly slaves: readonly Target[];
  /** How many queues with messages the broker can have on this machine. */
  readonly queuesMax: number;
  /** Time from the start of a single broker to its first accepted send. */
  readonly readyMs: number;
  /** Stops a single broker cleanly and starts it again with its data. */
  restart(): Promise<void>;
  /** Starts a replica on an empty store. It ends with its scope. */
  addReplica(): Promise<Target & AsyncDisposable>;
  /** The gRPC port of a proxy, which starts at the first call. */
  proxy(): Promise<Target>;
  /** Gantry's client in a process of its own, which starts at the first call. */
  ourClient(): LoadProcess;
}

export const isBench = (system: System): system is Bench => 'nameServer' in system;

/** Two simultaneous benchmarks would disturb each other, but they use different addresses. */
export const NET = `127.${100 + (process.pid % 100)}`;

/** Longer than any session, for the timeouts of servers that are frozen between their turns. */
export const FROZEN_MS_MAX = 3_600_000;

/**
 * The offsets to read in each of `queues` queues that hold `stored` messages each. They are recent
 * enough to be in the page cache. The newest are left out, because a broker may keep them itself.
 */
export function backlogRange(stored: number, queues: number): { first: number; end: number } {
  const recent = Math.min(stored, 400_000 / queues);
  return { first: stored - recent, end: stored - Math.ceil(recent / 5) };
}

/** A side whose loads all come from one such process. Its topic has `queues` queues. */
export function systemOf(load: LoadProcess, pids: readonly number[], queues: number): System {
  return {
    pids,
    send: (shape) => load.run({ do: 'send' }, shape, pids),
    deliver: (shape) => load.run({ do: 'deliver' }, shape, pids),
    async read(shape) {
      const range = backlogRange(Math.floor((await load.count()) / queues), queues);
      return load.run({ do: 'read', ...range }, shape, pids);
    },
    storedCount: () => load.count(),
  };
}
