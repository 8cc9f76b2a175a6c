/**
 * In a broker, each part gets its dependencies by name. A bag of parts that is spread, or passed on
 * whole, fits every interface: the part can then use anything in it, and nobody sees what it needs.
 */
import { isTest, place, type Rule } from './rule.ts';

/** `...parts`, `...this.#parts`, `...runtime`, `...parts.tables`, `...sendParts(…)`. */
const SPREAD_BAG = /\.\.\.(?:this\.#?)?(?:\w*[pP]arts(?:\.tables)?|runtime|tables)(?![\w.])/g;
/** Whatever its name, an object that is spread into the argument of a constructor or of handlers. */
const SPREAD_ARGUMENT = /(?:new (\w+)|(\w+Handlers))\(\s*\{(?:[^{}()[\]]|\([^()]*\))*?(\.\.\.\w+)/g;
const IMPORT_OF_BROKER = /^import \{([^}]*)\} from '\.[^']*(?<!\/mod\.ts)'/gm;
/** An import, by a file that combines parts, from the folder of a part. */
const IMPORT_OF_PART = /^import \{([^}]*)\} from '\.\.?\/(?!composition\/)[\w-]+\//gm;

export const bags: Rule = (files) =>
  files
    .filter(({ path }) => /^broker\/.*\.ts$/.test(path) && !isTest(path))
    .flatMap(({ path, text }) => {
      const isCombining = /^broker\/(?:composition\/)?[^/]+$/.test(path);
      const found = new Map([...spreads(text), ...(isCombining ? wholeBags(text) : [])]);
      return Array.from(
        found,
        ([index, what]) => `${place(path, text, index)} ${what}: pass each dependency by name`,
      );
    });

type Finding = readonly [index: number, what: string];

function spreads(text: string): Finding[] {
  const named = [...text.matchAll(SPREAD_BAG)]
    .filter(({ index }) => isInObject(text, index))
    .map((match): Finding => [match.index, `spreads ${match[0].slice(3)}`]);
  const ours = importedNames(text, IMPORT_OF_BROKER);
  const passed = [...text.matchAll(SPREAD_ARGUMENT)]
    .filter(([, created, handlers]) => handlers !== undefined || ours.includes(created ?? ''))
    .map((match): Finding => {
      const [all, , , spread = ''] = match;
      return [match.index + all.length - spread.length, `spreads ${spread.slice(3)}`];
    });
  return [...passed, ...named];
}

/** Calls that give all parts of the broker to a function or class of one part. */
function wholeBags(text: string): Finding[] {
  const imported = importedNames(text, IMPORT_OF_PART);
  return [...text.matchAll(/(\w+)\((?:[^(){}]*,)?\s*parts\s*[,)]/g)]
    .filter(([, name = '']) => imported.includes(name))
    .map((match) => [match.index, `gives all parts to ${match[1] ?? ''}`]);
}

function importedNames(text: string, statement: RegExp): string[] {
  return [...text.matchAll(statement)].flatMap(([, names = '']) => names.split(/[\s,]+/));
}

/** Whether the innermost open bracket at `index` is a brace: lists may be spread. */
function isInObject(text: string, index: number): boolean {
  let depth = 0;
  for (let at = index - 1; at >= 0; at--) {
    const character = text.charAt(at);
    if (')]}'.includes(character)) depth++;
    else if ('([{'.includes(character) && depth-- === 0) return character === '{';
  }
  return false;
}
