/** Consumer groups with one fault each, and the verdicts that they must get. */
import type { VerdictKind } from '../../../admin/mod.ts';

/** What a member does. Unless its habit says otherwise, it never finishes the body `poison`. */
export type Habit =
  | 'works'
  | 'slow'
  | 'hangs'
  | 'fails'
  /** The others are for Java members only. */
  | 'traces'
  | 'pauses'
  | 'failsInOrder'
  | 'takesFirst'
  | 'takesAll';

export interface Member {
  readonly habit: Habit;
  readonly tags?: string;
  /** Runs in a second process, with the client id of the group's first member. */
  readonly isTwin?: true;
}

export interface Situation {
  /** All verdicts, in their order. */
  readonly kinds: readonly VerdictKind[];
  /** A true but less exact verdict that it may get before. */
  readonly before?: VerdictKind;
  readonly members: readonly Member[];
  readonly isGrpc?: true;
  /** 4 if absent. */
  readonly queues?: number;
  /** Messages at the start, for each queue in turn. The last number is repeated. */
  readonly backlog?: readonly number[];
  /** Messages that go on arriving. Their tags are A and B in turn. */
  readonly perSecond?: number;
  /** The first message of queue 0 has the body `poison`. */
  readonly hasPoison?: true;
  readonly setting?: 'disabled' | 'ordered' | 'unreadable' | 'expiring';
}

const works: Member = { habit: 'works' };
/** Five messages a second. */
const slow: Member = { habit: 'slow' };
const onlyA: Member = { habit: 'works', tags: 'A' };
const onlyB: Member = { habit: 'works', tags: 'B' };
const hangs: Member = { habit: 'hangs' };
const fails: Member = { habit: 'fails' };
const poisoned = { hasPoison: true, backlog: [20], perSecond: 2 } as const;
const isGrpc = true;

/** By the name of the group. The names do not tell the fault. */
export const situations: Readonly<Record<string, Situation>> = {
  accounts: { kinds: [], members: [{ habit: 'traces' }], perSecond: 4 },
  addresses: { kinds: [], members: [onlyA, onlyA], perSecond: 8 },
  archive: { kinds: ['noMembers'], members: [], backlog: [10] },
  audit: { kinds: ['groupDisabled'], members: [works], backlog: [10], setting: 'disabled' },
  banners: { kinds: ['topicNotReadable'], members: [works], backlog: [10], setting: 'unreadable' },
  billing: { kinds: ['subscriptionsDiffer'], members: [onlyA, onlyB], perSecond: 2 },
  carts: { kinds: ['queueUnowned'], members: [{ habit: 'takesFirst' }], backlog: [10] },
  catalog: { kinds: ['queueShared'], members: [{ habit: 'takesAll' }, works], perSecond: 2 },
  coupons: {
    kinds: ['duplicateClientId'],
    members: [works, { ...works, isTwin: true }],
    backlog: [10],
  },
  customs: { kinds: ['memberHangs'], members: [hangs], backlog: [10] },
  delivery: { kinds: ['messageHoldsOffset'], members: [works], ...poisoned },
  discounts: { kinds: ['messageHoldsOffset'], members: [onlyA], ...poisoned },
  invoices: {
    kinds: ['orderBlocked'],
    before: 'handlerFails',
    members: [{ habit: 'failsInOrder' }],
    ...poisoned,
  },
  labels: { kinds: ['membersIdle'], members: [{ habit: 'pauses' }], backlog: [200] },
  loyalty: { kinds: ['handlerFails'], members: [fails], perSecond: 1 },
  mail: { kinds: ['hotQueue'], members: [slow], backlog: [3000, 0] },
  packing: { kinds: ['slowMember'], members: [works, slow], backlog: [900] },
  payments: { kinds: ['tooFewMembers'], members: [slow], backlog: [60], perSecond: 12 },
  prices: {
    kinds: ['tooFewQueues'],
    members: [slow, slow, slow],
    queues: 2,
    backlog: [250],
    perSecond: 20,
  },
  ratings: { kinds: ['catchingUp'], members: [slow], backlog: [900] },
  refunds: {
    kinds: ['messagesExpiring', 'catchingUp'],
    members: [slow],
    backlog: [900],
    setting: 'expiring',
  },
  returns: { isGrpc, kinds: [], members: [works], perSecond: 4 },
  reviews: {
    isGrpc,
    kinds: ['groupDisabled'],
    members: [works],
    backlog: [10],
    setting: 'disabled',
  },
  search: { isGrpc, kinds: ['subscriptionsDiffer'], members: [onlyA, onlyB], perSecond: 2 },
  shipping: {
    isGrpc,
    kinds: ['popMembersHang'],
    before: 'messageUnacknowledged',
    members: [hangs],
    backlog: [10],
  },
  stock: { isGrpc, kinds: ['messageUnacknowledged'], members: [works], ...poisoned },
  taxes: { isGrpc, kinds: ['orderLocked'], members: [works], ...poisoned, setting: 'ordered' },
  tracking: { isGrpc, kinds: ['handlerFails'], members: [fails], perSecond: 1 },
  vouchers: {
    isGrpc,
    kinds: ['hotQueue'],
    members: [slow],
    backlog: [3000, 0],
    setting: 'ordered',
  },
  wishes: { isGrpc, kinds: ['tooFewMembers'], members: [slow], backlog: [60], perSecond: 12 },
};

export function topicOf(group: string): string {
  return `${group}-events`;
}
