/**
 * Runs a ledger as a separate program, which can resolve the cluster's names. On SIGTERM it prints
 * its report. It signs in with the same variables as `gantry admin`. A file `period` in its folder
 * changes the time between two sends.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Ledger } from './ledger.ts';

const text = { type: 'string', default: '' } as const;
const { values } = parseArgs({
  options: { nameServers: text, topic: text, folder: text, bodyBytes: text },
});

const { GANTRY_ACCESS_KEY: accessKey, GANTRY_SECRET_KEY: secretKey } = process.env;
const security = accessKey && secretKey ? { credentials: { accessKey, secretKey } } : {};

const ledger = await Ledger.start({ ...values, bodyBytes: Number(values.bodyBytes), security });
const period = join(values.folder, 'period');
setInterval(() => {
  if (existsSync(period)) ledger.periodMs = Number(readFileSync(period, 'utf8')) || ledger.periodMs;
}, 500);
process.once('SIGTERM', () => {
  void ledger.close().then((report) => {
    console.log(JSON.stringify(report));
    process.exit(0);
  });
});
console.log('started');
