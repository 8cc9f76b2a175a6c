/** Splits pages and queries into words for the search of the site. */

/**
 * Chinese has no spaces, so each character counts as a word together with the next one. That needs
 * no dictionary, in which Node and a browser could differ. The browser gets the source of this
 * function alone, so the function must use nothing else of this file.
 */
export function wordsOf(text: string): string[] {
  const runs = text.match(/\p{sc=Han}+|(?:(?!\p{sc=Han})[\p{L}\p{N}])+/gu) ?? [];
  return runs.flatMap((run) =>
    /\p{sc=Han}/u.test(run)
      ? Array.from(run).map((character, index, all) => character + (all[index + 1] ?? ''))
      : [run],
  );
}
