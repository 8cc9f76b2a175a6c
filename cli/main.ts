/** `gantry` and `kubectl gantry`: runs one command and ends with its exit code. */
import { calledAs, exitCodes, exitNameOf, explain, PLUGIN } from '../runtime/command/mod.ts';
import { showLines } from './output.ts';
import { isScriptLine, type RoleLine, readRoleLine } from './role-line.ts';
import { endOnSignals } from './starting-signals.ts';

/** Exits quietly if the reader of the output, such as `head`, has closed the pipe. */
function endOnBrokenPipe(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE') throw error;
  // Do not exit if the command has its own error listener: such a command has work to finish.
  if (process.stdout.listenerCount('error') === 1) process.exit(exitCodes.Done.code);
}

const isPlugin = calledAs() === PLUGIN;

async function startRole(line: RoleLine): Promise<void> {
  endOnSignals();
  const { roles } = await import('./roles.ts');
  await roles[line.role]?.(line);
}

async function runCommand(words: readonly string[]): Promise<void> {
  const line = isPlugin ? undefined : readRoleLine(words);
  if (line !== undefined) return startRole(line);
  process.stdout.on('error', endOnBrokenPipe);
  const { kubectlPlugin, program } = await import('./program.ts');
  const admin = words.includes('admin') ? await import('./admin/commands.ts') : undefined;
  await (isPlugin ? kubectlPlugin() : program(admin?.adminCommands)).parseAsync(words, {
    from: 'user',
  });
}

try {
  const words = process.argv.slice(2);
  if (isPlugin || !isScriptLine(words)) await runCommand(words);
  else await (await import('./scripts/run-script.ts')).runScript(words, { startRole, runCommand });
} catch (error) {
  if (error instanceof Error && error.name === 'CommanderError') {
    // Commander has already printed the problem. It also throws after printing help or the version.
    const { exitCode } = error as { exitCode?: number };
    process.exitCode = exitCodes[exitCode === 0 ? 'Done' : 'Usage'].code;
  } else {
    process.stderr.write(`gantry: ${showLines(explain(error))}\n`);
    process.exitCode = exitCodes[exitNameOf(error)].code;
    // Exit explicitly, because a role that failed to start may have left something open.
    process.exit();
  }
}
