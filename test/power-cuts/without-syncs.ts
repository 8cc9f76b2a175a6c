/** Loaded with `--import` into a broker, whose syncs then do nothing. The power cuts must show that. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const later = (_descriptor: number, done: fs.NoParamCallback): void =>
  void setImmediate(done, null);
const now = (): void => undefined;

Object.assign(fs, { fsync: later, fdatasync: later, fsyncSync: now, fdatasyncSync: now });
syncBuiltinESMExports();
