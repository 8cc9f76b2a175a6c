/** The version of this Gantry, from its package, and the versions that it can replace. */
import { readFileSync } from 'node:fs';
import { ownFile } from './own-package.ts';

/** Released versions, newest first, whose manifests and stores this version takes unchanged. */
export const EARLIER_VERSIONS: readonly [string, ...string[]] = ['0.2.0', '0.1.0'];

export function ownVersion(): string {
  return (JSON.parse(readFileSync(ownFile('package.json'), 'utf8')) as { version: string }).version;
}
