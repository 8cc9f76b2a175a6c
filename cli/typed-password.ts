/** A password from a file or from standard input. */
import { CommandError } from '../runtime/command/mod.ts';
import { requireTypedText, typedValueOf } from '../runtime/mod.ts';

/** Refuses what a person cannot see in the file, and so would not type to sign in. */
export function requirePassword(bytes: Uint8Array, source: string): string {
  const password = typedValueOf(requireTypedText(bytes, source));
  const problem = findProblem(password);
  if (problem === undefined) return password;
  throw new CommandError('Usage', `Cannot use the password: ${source} ${problem}`);
}

function findProblem(password: string): string | undefined {
  if (password.trim() === '') return 'is empty';
  if (/[\r\n]/.test(password)) return 'has several lines, expected one line';
  if (password !== password.trim()) return 'has a space before or after the password';
  return /[\p{Cc}\p{Cf}]/u.test(password) ? 'has an invisible character' : undefined;
}
