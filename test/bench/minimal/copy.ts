/**
 * Both sides of the copy of a log. The replica checks each record and writes it from the buffer into
 * which it was received. It has no frames, queues or index.
 */
import { once } from 'node:events';
import { openSync, readSync } from 'node:fs';
import { connect } from 'node:net';
import { RECORD } from '../../../protocol/mod.ts';
import type { Address } from '../../../runtime/mod.ts';
import { LogFile } from './log-file.ts';
import { type Accept, NO_EVENTS } from './peer.ts';
import { BLOCK_BYTES, checksumAt, LOG_BYTES, RECORD_BYTES } from './records.ts';

export function serveLog(logPath: string): Accept {
  const file = openSync(logPath, 'r');
  return (connection) => {
    const block = Buffer.allocUnsafeSlow(BLOCK_BYTES);
    let offset = 0;
    const send = (): void => {
      while (offset < LOG_BYTES) {
        offset += readSync(file, block, 0, BLOCK_BYTES, offset);
        if (!connection.write(block)) return;
      }
      connection.close();
    };
    setImmediate(send);
    return { ...NO_EVENTS, onDrain: send };
  };
}

/** Resolves with the number of megabytes. */
export async function copyLog(master: Address, path: string): Promise<number> {
  const log = new LogFile(path);
  const block = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  let filled = 0;
  const callback = (bytes: number): boolean => {
    filled = (filled + bytes) % BLOCK_BYTES;
    if (filled > 0) return true;
    for (let at = 0; at < BLOCK_BYTES; at += RECORD_BYTES) {
      if (checksumAt(block, at) !== block.readInt32BE(at + RECORD.bodyCrc)) {
        throw new Error(`The record at ${log.end + at} has changed`);
      }
    }
    log.append(block, 0, BLOCK_BYTES);
    return true;
  };
  await once(
    connect({ ...master, onread: { buffer: () => block.subarray(filled), callback } }),
    'close',
  );
  if (log.end !== LOG_BYTES) throw new Error(`The copy has ${log.end} bytes of ${LOG_BYTES}`);
  return log.end / 1e6;
}
