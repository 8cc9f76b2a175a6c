/** `make release`: writes all files of a release into dist/release (ADR 74). */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { imageArchive } from '../image/archive.ts';
import { BILL_OF_MATERIALS } from '../shipped/bill-of-materials.ts';
import { manifestIn } from '../shipped/packages.ts';
import { readTree, root } from '../tree.ts';
import { Apt } from './debian.ts';
import { checksums, packagedBundle, packagedCharts } from './files.ts';
import { releaseImage } from './image.ts';

const dist = join(root, 'dist');
const release = join(dist, 'release');

async function writeRelease(folder: string, scratch: string): Promise<void> {
  const { version } = manifestIn();
  const write = (name: string, bytes: Buffer) => writeFileSync(join(folder, name), bytes);
  const apt = new Apt(join(scratch, 'apt'), ['amd64', 'arm64']);
  // Packing the first builds both.
  for (const source of ['.', './dist/gantry-client']) {
    execFileSync('npm', ['pack', '--silent', '--pack-destination', folder, source], { cwd: root });
  }
  write(`gantry-${version}.cdx.json`, readFileSync(join(dist, BILL_OF_MATERIALS)));
  const tree = readTree();
  for (const [chart, bytes] of packagedCharts(tree)) write(`${chart}-${version}.tgz`, bytes);
  write(`gantry-bundle-${version}.tgz`, packagedBundle(tree, version));
  const images = [
    await releaseImage('amd64', apt, join(scratch, 'amd64')),
    await releaseImage('arm64', apt, join(scratch, 'arm64')),
  ] as const;
  write(`gantry-image-${version}.tar`, imageArchive(...images));
  for (const { architecture, bill } of images) {
    write(`gantry-image-${version}-${architecture}.cdx.json`, bill);
  }
  write('SHA256SUMS', Buffer.from(checksums(folder)));
}

rmSync(release, { recursive: true, force: true });
mkdirSync(dist, { recursive: true });
const scratch = mkdtempSync(join(dist, '.release-'));
try {
  // A failed run leaves no folder that looks like a release.
  const unfinished = join(scratch, 'release');
  mkdirSync(unfinished);
  await writeRelease(unfinished, scratch);
  renameSync(unfinished, release);
} finally {
  rmSync(scratch, { recursive: true });
}
process.stdout.write(`dist/release:\n${readFileSync(join(release, 'SHA256SUMS'), 'utf8')}`);
