/** All that the handlers of this folder need from other parts. */
import type { RecallParts } from './recall.ts';
import type { ReplyParts } from './reply.ts';

export type SendingParts = RecallParts & ReplyParts;
