/** Decompresses large bodies while the event loop goes on. */
import { endOfTurn, type Runtime } from '../../runtime/mod.ts';
import { BODY_BYTES_MAX } from './compression.ts';
import { readLz4Blocks } from './lz4-frame.ts';
import { SYS_FLAG } from './sys-flag.ts';

/** Has the same results as `decompress`. */
export async function decompressAside(
  machine: Pick<Runtime, 'clock' | 'decompress'>,
  body: Buffer,
  sysFlag: number,
): Promise<Buffer> {
  if ((sysFlag & SYS_FLAG.compressed) === 0) return body;
  const form = sysFlag & SYS_FLAG.compressionMask;
  if (form !== SYS_FLAG.compressionLz4) {
    const format = form === SYS_FLAG.compressionZstd ? 'zstd' : 'zlib';
    return machine.decompress(body, { format, bytesMax: BODY_BYTES_MAX });
  }
  // Node has no LZ4, so each block gets a turn of the event loop.
  const blocks = readLz4Blocks(body, BODY_BYTES_MAX);
  for (;;) {
    await endOfTurn(machine.clock);
    const step = blocks.next();
    if (step.done === true) return step.value;
  }
}
