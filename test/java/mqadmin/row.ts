/** A row of the tables of commands: what an operator types, and what must be shown. */
import { isSearch } from '../../levels/level.ts';
import type { Release } from '../releases.ts';

/** The release of the tool and its clients. The search takes the other one. */
export const release: Release = isSearch ? '5.3.3' : '5.5.1';
/** Its name in the output. */
export const CLIENT_VERSION: string = `V${release.replaceAll('.', '_')}`;

export interface Row {
  /** Words in braces are facts about the cluster, such as `{master}`. */
  readonly command: string;
  /**
   * Texts that the output contains, whatever blanks and ends of lines are between the words. `_`
   * stands for any one word.
   */
  readonly shows: readonly string[];
  /** A file that the command writes below `{folder}`, and a text in it. */
  readonly writes?: readonly [path: string, text: string];
  /** The tool of 5.3.3 lacks the command or one of its options. */
  readonly isNewer?: true;
  /** Java answers something else, for a reason that the value says. */
  readonly unlikeJava?: string;
}

/** Whether a text is in the output, by the rules of `shows`. */
export function pattern(text: string): RegExp {
  const words = text.split(' ').map((word) => {
    return word === '_' ? '\\S+' : word.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&');
  });
  return new RegExp(words.join('\\s+'));
}
