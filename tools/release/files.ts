/** The packaged charts, the bundle and the checksums of a release. The same input gives the same bytes. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { Source } from '../architecture.ts';
import { bundleFiles } from '../charts/olm.ts';
import { written } from '../image/contents.ts';
import { tar } from '../image/tar.ts';

/** Each folder of `charts/` in the format of `helm package`, by its name. */
export function packagedCharts(tree: readonly Source[]): Map<string, Buffer> {
  const names = tree.flatMap(({ path }) => /^charts\/([^/]+)\/Chart\.yaml$/.exec(path)?.[1] ?? []);
  // The tree lacks the symbolic link through which the operator's chart has the CRDs.
  const linked = tree.map(({ path, text }) => ({
    path: path.replace(/^crds\//, 'charts/gantry-operator/files/crds/'),
    text,
  }));
  return new Map(
    names.map((name) => {
      const files = linked
        .filter(({ path }) => path.startsWith(`charts/${name}/`))
        .map(({ path, text }) => written(path.slice('charts/'.length), text));
      return [name, gzipSync(tar(files))];
    }),
  );
}

/** The bundle for the Operator Lifecycle Manager, in a folder `gantry-bundle`. */
export function packagedBundle(tree: readonly Source[], version: string): Buffer {
  const files = bundleFiles(tree, version);
  return gzipSync(tar(files.map(({ path, text }) => written(`gantry-bundle/${path}`, text))));
}

/** The text that `sha256sum --check` reads, for all files of `folder`. */
export function checksums(folder: string): string {
  const lines = readdirSync(folder)
    .toSorted()
    .map((name) => {
      const sum = createHash('sha256').update(readFileSync(join(folder, name)));
      return `${sum.digest('hex')}  ${name}\n`;
    });
  return lines.join('');
}
