/** Plays the examples of the known differences, so that no row stays after its difference is gone. */
import { describeDifference, type KnownDifference } from './difference.ts';
import { play } from './play.ts';
import type { Sides } from './sides.ts';

/**
 * Returns a text for each example that does not show its row, or that shows an unknown difference.
 * The examples run one after another, because some of them ask about the whole server.
 */
export async function checkExamples(
  sides: Sides,
  rows: readonly KnownDifference[],
): Promise<string[]> {
  const problems: string[] = [];
  for (const row of rows) {
    const { known, unknown } = await play(sides, row.example, row);
    const name = `The example of "${row.reason}"`;
    if (unknown !== undefined) {
      problems.push(`${name} shows an unknown difference. ${describeDifference(unknown)}`);
    } else if (!known.includes(row)) {
      const others = known.map(({ reason }) => `"${reason}"`).join(', ');
      problems.push(`${name} shows ${others === '' ? 'no difference' : `only ${others}`}`);
    }
  }
  return problems;
}
