export { decodeMessage, encodeMessage } from './codec.ts';
export type { Entry, Member, Message, Snapshot } from './message.ts';
export { RaftNode, type RaftNodeOptions, RaftRefusal, type StateMachine } from './node.ts';
export { type Effects, type PersistentState, Raft } from './raft.ts';
