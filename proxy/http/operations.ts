/** The table of HTTP operations. Routes, checks, the OpenAPI description and tests follow from it. */
import type { Operation } from './operation.ts';
import { acknowledge, extend, receive } from './receives.ts';
import { send, sendBatch } from './sends.ts';

const rows = { send, sendBatch, receive, acknowledge, extend };

export type OperationName = keyof typeof rows;
export const operations: Readonly<Record<OperationName, Operation>> = rows;
