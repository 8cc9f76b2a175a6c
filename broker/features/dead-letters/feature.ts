/** Keeps dead letters that nobody has handled, when their file of the log expires. */

import type { Feature } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { LetterKeeper } from './letter-keeper.ts';

export function openDeadLetters(kernel: Kernel): Feature {
  kernel.role.whileMaster(new LetterKeeper(kernel));
  return {};
}
