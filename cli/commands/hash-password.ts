/** `gantry hash-password`. The password is not an argument, because other users can see arguments. */
import { randomBytes } from 'node:crypto';
import { createInterface } from 'node:readline';
import { CommandError } from '../../command/mod.ts';
import { hashPassword } from '../../config/mod.ts';
import { print } from '../output.ts';

const PASSWORD_BYTES_MAX = 1000;

export async function printPasswordHash(): Promise<void> {
  const text = await (process.stdin.isTTY ? askUnseen() : readStart());
  const password = text.replace(/^\uFEFF|\r?\n$/g, '');
  const isLine = password.trim() !== '' && !password.includes('\n');
  if (!isLine || Buffer.byteLength(password) > PASSWORD_BYTES_MAX) {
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

async function readStart(): Promise<string> {
  let text = '';
  for await (const part of process.stdin.setEncoding('utf8')) {
    text += part;
    if (text.length > 2 * PASSWORD_BYTES_MAX) break;
  }
  return text;
}
