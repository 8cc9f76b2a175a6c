/** Turns the error output of `kubectl` into a message with an exit code. Pure. */
import { CommandError } from '../command-error.ts';
import type { ExitName } from '../exit-codes.ts';

interface Meaning {
  readonly pattern: RegExp;
  readonly exit: ExitName;
  /** What to do about it, if that is not in the message of `kubectl`. */
  readonly remedy?: string;
}

/** The first that fits applies. */
const MEANINGS: readonly Meaning[] = [
  {
    pattern: /doesn't have a resource type "[a-z]+"|no matches for kind/,
    exit: 'NotFound',
    remedy:
      'The kinds of Gantry are not installed there: install the operator, or choose another Kubernetes with --context',
  },
  {
    pattern:
      /\(NotFound\)|context "[^"]*" does not exist|context was not found|no such file or directory/,
    exit: 'NotFound',
  },
  {
    pattern: /\(Forbidden\)/,
    exit: 'Rejected',
    remedy:
      'It takes the ClusterRole `view` in the namespace to look at clusters, and `edit` to change them',
  },
  { pattern: /\(Unauthorized\)|must be logged in/, exit: 'Rejected' },
  {
    pattern:
      /Unable to connect|connection to the server|connection refused|no such host|i\/o timeout|deadline exceeded|handshake timeout|\(ServiceUnavailable\)/,
    exit: 'Unreachable',
    remedy: '`kubectl cluster-info` shows which API server is asked; --context chooses another',
  },
  { pattern: /^Error from server/m, exit: 'Rejected' },
];

/** Lines of the log of `kubectl` itself, which repeat each attempt. */
const LOG_LINE = /^[EWI]\d{4} .*\n?/gm;

export function explainKubectl(said: string): CommandError {
  const text = said.replaceAll(LOG_LINE, '').trim() || said.trim() || 'it ended without a word';
  const meaning = MEANINGS.find((one) => one.pattern.test(text));
  const remedy = meaning?.remedy === undefined ? '' : `\n${meaning.remedy}`;
  return new CommandError(meaning?.exit ?? 'Failed', `kubectl failed: ${text}${remedy}`);
}
