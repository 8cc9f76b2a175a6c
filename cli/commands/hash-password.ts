/** `gantry hash-password`. The password is not an argument, because other users can see arguments. */
import { randomBytes } from 'node:crypto';
import { createInterface } from 'node:readline';
import { CommandError } from '../../runtime/command/mod.ts';
import { hashPassword } from '../../runtime/config/mod.ts';
import { print } from '../output.ts';
import { requirePassword } from '../typed-password.ts';

const PASSWORD_BYTES_MAX = 1000;

export async function printPasswordHash(): Promise<void> {
  const bytes = process.stdin.isTTY ? Buffer.from(await askUnseen()) : await readStart();
  const isCut = bytes.length > 2 * PASSWORD_BYTES_MAX;
  const password = isCut ? undefined : requirePassword(bytes, 'standard input');
  if (password === undefined || Buffer.byteLength(password) > PASSWORD_BYTES_MAX) {
    const expected = `one line of 1 to ${PASSWORD_BYTES_MAX} bytes on standard input`;
    throw new CommandError('Usage', `Cannot use the password: expected ${expected}`);
  }
  print(hashPassword(password, randomBytes(16)));
}

async function askUnseen(): Promise<string> {
  const lines = createInterface({ input: process.stdin, terminal: true });
  process.stderr.write('Password: ');
  const first = await lines[Symbol.asyncIterator]().next();
  lines.close();
  process.stderr.write('\n');
  return first.done ? '' : first.value;
}

async function readStart(): Promise<Buffer> {
  let bytes = Buffer.alloc(0);
  for await (const part of process.stdin as AsyncIterable<Buffer>) {
    bytes = Buffer.concat([bytes, part]);
    if (bytes.length > 2 * PASSWORD_BYTES_MAX) break;
  }
  return bytes;
}
