/** The connected producers by group, for operators, replies and transaction checks. */

import type { ServerConnection } from '../../network/remoting/mod.ts';
import type { PropertyList, PropertyLookup } from '../../protocol/mod.ts';
import { BoundedMap } from '../../runtime/mod.ts';
import { connectionsOfClient } from './client-paths.ts';
import type { Member } from './consumers.ts';

/** Limits on the transaction topics that are remembered for disconnected clients. */
const LEFT_MAX = { clients: 2000, topics: 64, idLength: 255 };

/** Records which user owns a transaction, and decides who may get its checks and replies. */
export interface OwnersPort {
  mark(half: PropertyList, userName: string): void;
  mayGetCheck(userName: string, half: PropertyLookup): boolean;
  mayEnd(userName: string, half: PropertyLookup): boolean;
  findRecipient(sender: string, holders: readonly string[]): string | undefined;
}

export class Producers {
  readonly owners: OwnersPort;
  readonly #joinListeners: ((group: string) => void)[] = [];
  readonly #groups = new Map<string, Map<ServerConnection, Member>>();
  /** The groups of each connection, so that a closed connection is removed without a search. */
  readonly #joined = new Map<ServerConnection, Set<string>>();
  /** Connections by client id and then by user, to deliver replies. The earliest user is first. */
  readonly #clients = new Map<string, Map<string, ServerConnection>>();
  readonly #ids = new WeakMap<ServerConnection, Set<string>>();
  readonly #transactionTopics = new WeakMap<ServerConnection, Set<string>>();
  /** Transaction topics of clients that may reconnect, by user and client id. The oldest is first. */
  readonly #leftTopics = new BoundedMap<string, Set<string>>(LEFT_MAX.clients);
  /** The user of each connection's last heartbeat; empty if it was not verified. */
  readonly #userNames = new WeakMap<ServerConnection, string>();

  constructor(owners: OwnersPort) {
    this.owners = owners;
  }

  /** `run` is called when a connection becomes a member of a group. */
  onJoin(run: (group: string) => void): void {
    this.#joinListeners.push(run);
  }

  noteTransaction(connection: ServerConnection, topic: string): void {
    const topics = this.#transactionTopics.get(connection);
    if (topics === undefined) this.#transactionTopics.set(connection, new Set([topic]));
    else topics.add(topic);
  }

  hasTransactions(connection: ServerConnection, topic: string): boolean {
    return this.#transactionTopics.get(connection)?.has(topic) === true;
  }

  join(group: string, member: Member): void {
    const members = this.#groups.get(group) ?? new Map<ServerConnection, Member>();
    this.#groups.set(group, members);
    const { connection } = member;
    if (this.#userOf(connection) !== connection.userName) this.#releaseIds(connection);
    this.#userNames.set(connection, connection.userName);
    // A connection belongs to the first client that used it.
    const known = members.get(connection);
    members.set(connection, known ? { ...known, seenMs: member.seenMs } : member);
    const isHeld = known && this.#clients.get(known.clientId)?.has(connection.userName);
    if (!isHeld) this.#takeId(known ?? member);
    if (known !== undefined) return;
    const joined = this.#joined.get(member.connection);
    if (joined === undefined) this.#joined.set(member.connection, new Set([group]));
    else joined.add(group);
    for (const run of this.#joinListeners) run(group);
  }

  leave(group: string, connection: ServerConnection): void {
    const members = this.#groups.get(group);
    if (members?.delete(connection) !== true) return;
    if (members.size === 0) this.#groups.delete(group);
    const joined = this.#joined.get(connection);
    joined?.delete(group);
    if (joined !== undefined && joined.size > 0) return;
    this.#joined.delete(connection);
    this.#releaseIds(connection);
  }

  /** Removes the client from the group, including its earlier connections that got `GO_AWAY`. */
  unregister(group: string, connection: ServerConnection, clientId: string): void {
    const own = this.find(group)?.filter(
      (one) => this.#userOf(one.connection) === connection.userName,
    );
    for (const one of connectionsOfClient(own, connection, clientId)) this.leave(group, one);
  }

  disconnect(connection: ServerConnection): void {
    for (const group of this.#joined.get(connection) ?? []) this.leave(group, connection);
  }

  /** The members of all groups. A client appears once for each of its groups. */
  *members(): Generator<Member> {
    for (const members of this.#groups.values()) yield* members.values();
  }

  groupsOf(connection: ServerConnection): Iterable<string> {
    return this.#joined.get(connection) ?? [];
  }

  has(group: string): boolean {
    return this.#groups.has(group);
  }

  find(group: string): readonly Member[] | undefined {
    const members = this.#groups.get(group);
    return members && [...members.values()];
  }

  /**
   * The producers that may receive the transaction check of `half`. Membership in the group is not
   * enough, because any user can join any group.
   */
  findDeciders(group: string, half: PropertyLookup): readonly Member[] {
    return (this.find(group) ?? []).filter(({ connection }) =>
      this.owners.mayGetCheck(this.#userOf(connection), half),
    );
  }

  findMember(connection: ServerConnection): Member | undefined {
    const [group = ''] = this.groupsOf(connection);
    return this.#groups.get(group)?.get(connection);
  }

  /** The connection to which a reply from the user `sender` is delivered. */
  findClient(clientId: string, sender: string): ServerConnection | undefined {
    const holders = new Map(
      [...(this.#clients.get(clientId) ?? [])].filter(([, one]) => !one.closed),
    );
    const userName = this.owners.findRecipient(sender, [...holders.keys()]);
    return userName === undefined ? undefined : holders.get(userName);
  }

  all(): Iterable<readonly [string, readonly Member[]]> {
    return [...this.#groups].map(([group, members]) => [group, [...members.values()]] as const);
  }

  #userOf(connection: ServerConnection): string {
    return this.#userNames.get(connection) ?? '';
  }

  #takeId({ clientId, connection }: Member): void {
    const { userName } = connection;
    const holders = this.#clients.get(clientId) ?? new Map<string, ServerConnection>();
    // Takes over the transaction topics of the client's former connection, which may still be open.
    const former = holders.get(userName);
    const key = `${userName} ${clientId}`;
    if (former === connection) return;
    const topics = former ? this.#transactionTopics.get(former) : this.#leftTopics.get(key);
    this.#leftTopics.delete(key);
    for (const topic of topics ?? []) this.noteTransaction(connection, topic);
    // Remove any unauthenticated client with this id. An authenticated user takes precedence.
    holders.delete('');
    this.#clients.set(clientId, holders.set(userName, connection));
    this.#ids.set(connection, (this.#ids.get(connection) ?? new Set<string>()).add(clientId));
  }

  #releaseIds(connection: ServerConnection): void {
    const userName = this.#userOf(connection);
    for (const clientId of this.#ids.get(connection) ?? []) {
      const holders = this.#clients.get(clientId);
      if (holders?.get(userName) !== connection) continue;
      holders.delete(userName);
      if (holders.size === 0) this.#clients.delete(clientId);
      this.#keepTopics(connection, clientId);
    }
    this.#ids.delete(connection);
  }

  #keepTopics(connection: ServerConnection, clientId: string): void {
    const topics = this.#transactionTopics.get(connection);
    if (
      topics === undefined ||
      topics.size > LEFT_MAX.topics ||
      clientId.length > LEFT_MAX.idLength
    ) {
      return;
    }
    this.#leftTopics.set(`${this.#userOf(connection)} ${clientId}`, topics);
  }
}
