/**
 * Loaded with `--import` into a container. While the file `<broker.conf>.fault` exists, the thread of
 * that broker has the fault that the file names.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { isMainThread, workerData } from 'node:worker_threads';

function hasFault(name: string): boolean {
  try {
    return fs.readFileSync(`${(workerData as { file: string }).file}.fault`, 'utf8') === name;
  } catch {
    return false;
  }
}

if (!isMainThread) {
  const { fdatasync } = fs;
  const failing = (descriptor: number, done: fs.NoParamCallback): void => {
    if (!hasFault('failed sync')) fdatasync(descriptor, done);
    else setImmediate(done, Object.assign(new Error('EIO: i/o error'), { code: 'EIO' }));
  };
  Object.assign(fs, { fdatasync: failing });
  syncBuiltinESMExports();
  setInterval(() => {
    if (hasFault('uncaught error')) throw new TypeError('A planted bug');
    if (hasFault('unhandled rejection')) void Promise.reject(new TypeError('A planted bug'));
  }, 20).unref();
}
