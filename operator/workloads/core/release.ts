/** What the `version` and `image` of a spec say about its servers. Pure. */
import { isBefore04 } from '../../../admin/mod.ts';

export interface Release {
  readonly version?: string | undefined;
  readonly image?: string | undefined;
}

/** Whether the spec names a release before 0.4.0. */
export function isOldRelease({ version, image }: Release): boolean {
  return [version, image].some((text) => isBefore04(text ?? ''));
}
