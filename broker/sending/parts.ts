/** The dependencies of the handlers in this folder. */
import type { RecallParts } from './recall.ts';
import type { ReplyParts } from './reply.ts';

export type SendingParts = RecallParts & ReplyParts;
