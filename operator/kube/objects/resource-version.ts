/**
 * Compares resource versions of one resource. Versions are increasing decimal numbers, according to
 * KEP-5504 and in practice since the first etcd. Versions in any other format cannot be ordered.
 */

const form = /^\d+$/;

/** Whether `seen` includes the write with `version`; undefined if the versions cannot be compared. */
export function includesVersion(seen: string, version: string): boolean | undefined {
  if (seen === version) return true;
  if (!form.test(seen) || !form.test(version)) return undefined;
  return seen.length === version.length ? seen > version : seen.length > version.length;
}
