/** `gantry health`: whether one server is ready. Docker expects the exit code 1 for "not ready". */
import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { CommandError } from '../../runtime/command/mod.ts';
import { parseAddress } from '../../runtime/mod.ts';
import { print } from '../output.ts';

export const CHECK_TIMEOUT_MS = 3000;

export async function health(where: string): Promise<void> {
  const address = parseAddress(where);
  if (address === undefined) {
    throw new CommandError('Usage', `Cannot ask "${where}": expected host:port of managementPort`);
  }
  try {
    const signal = AbortSignal.timeout(CHECK_TIMEOUT_MS);
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      get({ ...address, path: '/readyz', agent: false, signal }, resolve).on('error', reject);
    });
    const said = (await text(answer)).trim();
    if (answer.statusCode !== 200) throw new Error(said);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const why = code === undefined ? message : `no management port answers (${code})`;
    throw new CommandError('Failed', `${where} is not ready: ${why}`, { cause });
  }
  print('ready');
}
