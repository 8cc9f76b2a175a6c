/** The connected producers by group, for operators, replies and transaction checks. */
import type { ServerConnection } from '../../remoting/mod.ts';
import type { Member } from './consumers.ts';

/** Bounds the topics of transactions that are kept for clients that have left. */
const LEFT_MAX = { clients: 2000, topics: 64, idLength: 255 };

export class Producers {
  readonly #groups = new Map<string, Map<ServerConnection, Member>>();
  /** The groups of each connection, so that closing one does not search all groups. */
  readonly #joined = new Map<ServerConnection, Set<string>>();
  /** Connections by client id, to deliver replies. */
  readonly #clients = new Map<string, ServerConnection>();
  readonly #transactionTopics = new WeakMap<ServerConnection, Set<string>>();
  /** The same by client id, the oldest first. A client that connects again gets them back. */
  readonly #leftTopics = new Map<string, Set<string>>();
  /** The user of each connection's last heartbeat; empty if it was not verified. */
  readonly #userNames = new WeakMap<ServerConnection, string>();
  readonly #maySendTo: (userName: string, topic: string) => boolean;

  /** `maySendTo` is a port to the access rules. */
  constructor(maySendTo: (userName: string, topic: string) => boolean) {
    this.#maySendTo = maySendTo;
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
    this.#userNames.set(member.connection, member.connection.userName);
    // A connection belongs to the first client that used it.
    const known = members.get(member.connection);
    members.set(member.connection, known ? { ...known, seenMs: member.seenMs } : member);
    if (known === undefined || !this.#clients.has(known.clientId)) this.#takeId(known ?? member);
    if (known !== undefined) return;
    const joined = this.#joined.get(member.connection);
    if (joined === undefined) this.#joined.set(member.connection, new Set([group]));
    else joined.add(group);
  }

  leave(group: string, connection: ServerConnection): void {
    const members = this.#groups.get(group);
    const member = members?.get(connection);
    if (members === undefined || member === undefined) return;
    members.delete(connection);
    if (members.size === 0) this.#groups.delete(group);
    const joined = this.#joined.get(connection);
    joined?.delete(group);
    if (joined !== undefined && joined.size > 0) return;
    this.#joined.delete(connection);
    if (this.#clients.get(member.clientId) === connection) {
      this.#clients.delete(member.clientId);
      this.#keepTopics(member);
    }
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

  find(group: string): readonly Member[] | undefined {
    const members = this.#groups.get(group);
    return members && [...members.values()];
  }

  /** Any user can join any group. Only those that may send to the topic learn of its messages. */
  findSendersTo(topic: string, group: string): readonly Member[] {
    return (this.find(group) ?? []).filter(({ connection }) =>
      this.#maySendTo(this.#userNames.get(connection) ?? '', topic),
    );
  }

  findMember(connection: ServerConnection): Member | undefined {
    const [group = ''] = this.groupsOf(connection);
    return this.#groups.get(group)?.get(connection);
  }

  findClient(clientId: string): ServerConnection | undefined {
    return this.#clients.get(clientId);
  }

  all(): Iterable<readonly [string, readonly Member[]]> {
    return [...this.#groups].map(([group, members]) => [group, [...members.values()]] as const);
  }

  /** While a user is connected with an id, no other can take it, and with it the replies. */
  #takeId(member: Member): void {
    const { clientId, connection } = member;
    const holder = this.#clients.get(clientId);
    const owner = holder === undefined || holder.closed ? '' : this.#userNames.get(holder);
    if (owner && owner !== connection.userName) return;
    this.#inheritTopics(member);
    this.#clients.set(clientId, connection);
  }

  /** The former connection of the client may not have ended yet. */
  #inheritTopics({ clientId, connection }: Member): void {
    const former = this.#clients.get(clientId);
    if (former === connection) return;
    const topics = former ? this.#transactionTopics.get(former) : this.#leftTopics.get(clientId);
    this.#leftTopics.delete(clientId);
    for (const topic of topics ?? []) this.noteTransaction(connection, topic);
  }

  #keepTopics({ clientId, connection }: Member): void {
    const topics = this.#transactionTopics.get(connection);
    if (
      topics === undefined ||
      topics.size > LEFT_MAX.topics ||
      clientId.length > LEFT_MAX.idLength
    ) {
      return;
    }
    const left = this.#leftTopics.set(clientId, topics);
    if (left.size > LEFT_MAX.clients) left.delete(left.keys().next().value as string);
  }
}
