/** Runs a command that was written for RocketMQ's image or for its folder `bin`. */
import { basename } from 'node:path';
import type { RoleLine } from '../role-line.ts';
import { commandOf, readScriptLine, SCRIPT_NAMES } from './script-line.ts';
import { enterSurroundings } from './surroundings.ts';

interface Program {
  startRole(line: RoleLine): Promise<void>;
  runCommand(words: readonly string[]): Promise<void>;
}

export async function runScript(line: readonly string[], program: Program): Promise<void> {
  const words = commandOf(line);
  const name = basename(words[0] ?? '');
  if (name === 'gantry' && !words.includes('|')) return program.runCommand(words.slice(1));
  if (name === 'mqshutdown') return (await import('./shutdown.ts')).shutDown(words[1] ?? '');
  if (!SCRIPT_NAMES.includes(name)) {
    const check = (await import('./health-checks.ts')).findHealthCheck(words);
    if (check !== undefined) return check();
  }
  return program.startRole(enterSurroundings(readScriptLine(words), process.env, process.cwd()));
}
