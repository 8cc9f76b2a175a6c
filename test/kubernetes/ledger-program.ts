/**
 * Runs a ledger as a separate program, which can resolve the cluster's names. On SIGTERM it prints
 * its report. It signs in with the same variables as `gantry admin`.
 */
import { parseArgs } from 'node:util';
import { Ledger } from './ledger.ts';

const text = { type: 'string', default: '' } as const;
const { values } = parseArgs({ options: { nameServers: text, topic: text, folder: text } });

const { GANTRY_ACCESS_KEY: accessKey, GANTRY_SECRET_KEY: secretKey } = process.env;
const security = accessKey && secretKey ? { credentials: { accessKey, secretKey } } : {};

const ledger = await Ledger.start({ ...values, security });
process.once('SIGTERM', () => {
  void ledger.close().then((report) => {
    console.log(JSON.stringify(report));
    process.exit(0);
  });
});
console.log('started');
