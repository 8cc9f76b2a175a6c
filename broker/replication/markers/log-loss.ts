/**
 * `gantry-loss`: the boot id of the last start of a broker with a configured role. If its log may have
 * lost its end, the length that it had then and the time follow.
 */
import { type Runtime, readText } from '../../../runtime/mod.ts';
import type { MessageStore } from '../../../store/mod.ts';
import type { LogLoss } from '../../offsets/lost-offsets.ts';
import { saveMarker } from './marker-file.ts';

/** Call it once at the start. `isPromoted`: the broker was a slave, and is the master now. */
export function noteLoss(
  { clock, disk }: Runtime,
  storeFolder: string,
  store: Pick<MessageStore, 'facts' | 'writtenEnd'>,
  isPromoted: boolean,
): LogLoss | undefined {
  const path = `${storeFolder}/gantry-loss`;
  const saved = readText(disk, path);
  const [, bootId, end, time] = /^(\S+)(?: (\d+) (\d+))?$/.exec(saved) ?? [];
  const { lacksLastFiles, wasCrash } = store.facts();
  // A process that is killed loses nothing that it has written.
  const isNew = isPromoted || lacksLastFiles || (wasCrash && bootId !== disk.bootId);
  const former = end === undefined ? undefined : { logEnd: Number(end), wallMs: Number(time) };
  const loss = isNew ? { logEnd: store.writtenEnd, wallMs: Math.floor(clock.wallMs()) } : former;
  const text = `${disk.bootId || '?'}${loss === undefined ? '' : ` ${loss.logEnd} ${loss.wallMs}`}`;
  if (text !== saved) saveMarker(disk, path, text);
  return loss && { ...loss, isNew };
}
