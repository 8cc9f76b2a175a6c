/**
 * What a power cut does to a machine: an ext4 on a loop device keeps only what has reached the device,
 * and the kernel gets another boot id.
 *
 * A cut copies the image while the device writes nothing, and mounts the copy. So no call is needed
 * that could harm another file system. All mounts are in a mount namespace of this process, and the
 * kernel removes them and the loop device with it, however the process ends.
 */
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import { basename, join } from 'node:path';
import type { Prng } from '../simulation/mod.ts';

const IMAGE_BYTES = 1 << 30;
const PAGE_BYTES = 4096;
const BOOT_ID = '/proc/sys/kernel/random/boot_id';
/** Of these files, the kernel may have written some pages by itself. */
const NEWEST_FILES = 16;
const COPIES_MAX = 100;

export class Machine implements Disposable {
  /** Where the file system is mounted. */
  readonly disk: string;
  readonly #image: string;
  readonly #bootId: string;

  /** `parentMounts` is the `mountNamespace` of the process that has started this one. */
  constructor(folder: string, parentMounts: string) {
    if (!parentMounts.startsWith('mnt:') || mountNamespace() === parentMounts) {
      throw new Error('Cannot mount a disk: this process has no mount namespace of its own');
    }
    this.disk = join(folder, 'disk');
    this.#image = join(folder, 'image');
    this.#bootId = join(folder, 'boot-id');
    fs.mkdirSync(this.disk);
    fs.writeFileSync(this.#image, '');
    fs.truncateSync(this.#image, IMAGE_BYTES);
    run('mkfs.ext4', '-q', '-b', String(PAGE_BYTES), '-J', 'size=8', this.#image);
    this.#boot();
    run('mount', '--bind', this.#bootId, BOOT_ID);
  }

  /**
   * Writes some pages of the newest files to the device, as the kernel may do at any time. A later
   * page can so survive a cut without an earlier one.
   */
  writeSomePages(random: Prng): void {
    const files = fs
      .readdirSync(this.disk, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name))
      .map((path) => ({ path, status: fs.statSync(path) }))
      .toSorted((left, right) => right.status.mtimeMs - left.status.mtimeMs);
    for (const { path, status } of files.slice(0, NEWEST_FILES)) {
      if (random.chance(1, 3)) continue;
      // New pages are at the end of what is allocated.
      const pages = Math.ceil(Math.min(status.size, status.blocks * 512) / PAGE_BYTES);
      const first = random.chance(1, 2) ? 0 : Math.max(0, pages - random.between(1, 8));
      const range = [`skip=${first}`, `count=${Math.max(1, pages - first - random.below(4))}`];
      // The kernel writes the changed pages of a range before a direct read of it.
      run('dd', `if=${path}`, 'iflag=direct', `bs=${PAGE_BYTES}`, ...range);
    }
    // The sync of a new file commits the journal, as ext4 does every five seconds.
    const other = join(this.disk, 'other');
    fs.rmSync(other, { force: true });
    fs.writeFileSync(other, 'of another program', { flush: true });
  }

  /** No process may use the disk. */
  cutPower(): void {
    const copy = `${this.#image}.copy`;
    this.#copyImage(copy);
    run('umount', this.disk);
    fs.renameSync(copy, this.#image);
    this.#boot();
  }

  [Symbol.dispose](): void {
    run('umount', '--lazy', this.disk, BOOT_ID);
  }

  #boot(): void {
    fs.writeFileSync(this.#bootId, `${randomUUID()}\n`);
    run('mount', '-t', 'ext4', '-o', 'loop,noinit_itable', this.#image, this.disk);
  }

  /** A copy during which the device has written would mix two moments, so it is made again. */
  #copyImage(copy: string): void {
    const device = basename(run('findmnt', '-n', '-o', 'SOURCE', '--mountpoint', this.disk).trim());
    const writes = (): string => {
      const counts = fs.readFileSync(`/sys/block/${device}/stat`, 'utf8').trim().split(/ +/);
      const [sectors = '', underWay] = [counts[6], counts[8]];
      return underWay === '0' ? sectors : 'under way';
    };
    for (let copies = 0; copies < COPIES_MAX; copies++) {
      const before = writes();
      run('cp', '--sparse=always', this.#image, copy);
      if (before !== 'under way' && writes() === before) return;
    }
    throw new Error(`Cannot copy the image: ${device} does not stop writing`);
  }
}

export function mountNamespace(): string {
  return fs.readlinkSync('/proc/self/ns/mnt');
}

function run(program: string, ...rest: string[]): string {
  return execFileSync(program, rest, { stdio: 'pipe', encoding: 'latin1', maxBuffer: IMAGE_BYTES });
}
