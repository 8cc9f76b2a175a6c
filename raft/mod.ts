export {
  decodeMessage,
  decodeStreamMessage,
  encodeMessage,
  encodeStreamMessage,
  requireMessage,
} from './codec.ts';
export type { Effects, PersistentState } from './effects.ts';
export type {
  Entry,
  LogPosition,
  Member,
  Message,
  Snapshot,
  StreamMessage,
  Vote,
} from './message.ts';
export { RaftNode, type RaftNodeOptions, RaftRefusal, type StateMachine } from './node.ts';
export { Raft } from './raft.ts';
export { StreamRaft } from './stream-raft.ts';
