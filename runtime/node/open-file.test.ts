import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { type Disk, DiskError } from '../disk.ts';
import { readText, replaceFile } from '../durable-file.ts';
import { nodeDisk } from './disk.ts';
import { openFile } from './open-file.ts';

// Kubernetes mounts certificates read-only.
test('reading a whole file asks for no right to write', () => {
  const folder = mkdtempSync(join(tmpdir(), 'gantry-open-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'tls.crt');
  writeFileSync(path, 'text');
  const disk: Partial<Disk> = {
    exists: () => true,
    open: (name, mode) => {
      const file = openFile(name, mode);
      expect(() => file.write(Buffer.from('x'), 0)).toThrow(DiskError);
      return file;
    },
  };
  expect(readText(disk as Disk, path)).toBe('text');
});

// A file of options can hold passwords.
test.each([false, true])(
  'a private file stays private when it is replaced; leftover: %s',
  (has) => {
    const folder = mkdtempSync(join(tmpdir(), 'gantry-open-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const path = join(folder, 'broker.conf');
    writeFileSync(path, 'old', { mode: 0o600 });
    if (has) writeFileSync(`${path}.tmp`, 'leftover', { mode: 0o644 });
    replaceFile(nodeDisk, path, 'new');
    expect([readText(nodeDisk, path), statSync(path).mode & 0o777]).toEqual(['new', 0o600]);
  },
);
