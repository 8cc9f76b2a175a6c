/** Follows the file of encryption keys, and reports which data still needs an old key. */

import type { Feature } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { openUsers } from '../../security/users/feature.ts';
import { backup } from '../backup/feature.ts';
import { openTier } from '../tier/feature.ts';
import { KeyRotation } from './key-rotation.ts';

export function openKeyRotation(kernel: Kernel): Feature {
  const { features } = kernel;
  const rotation = new KeyRotation({
    ...kernel,
    userSharing: features.require(openUsers).userSharing,
    backups: features.find(backup),
    tiering: features.find(openTier)?.tiering,
  });
  return {
    info: () => rotation.runtimeInfo,
    services: { serving: rotation },
    mayUseDerivedKeys: () => rotation.mayUseDerivedKeys,
    isReady: () => rotation.isReady,
  };
}
