/** The headers of HTTP/1 that a server reads. A name is compared in place, so no string is made for it. */

/** The headers that the connection itself needs. */
const OWN_NAMES = ['host', 'connection', 'content-length', 'transfer-encoding', 'expect'];
/** This bit makes a letter lower case. Of the other characters in names, it changes only `^` and `_`. */
const SMALL = 0x20;

export class FieldNames {
  readonly #byLength: (string[] | undefined)[] = [];
  readonly #prefixes: readonly string[];

  /** `wanted` are the `headerNames` of an `HttpService`, with only letters, digits and `-`. */
  constructor(wanted: readonly string[]) {
    this.#prefixes = wanted.filter((name) => name.endsWith('-'));
    for (const name of [...OWN_NAMES, ...wanted]) (this.#byLength[name.length] ??= []).push(name);
  }

  /** Returns the header name at `text[start, end)` in lower case, or undefined if it is not wanted. */
  find(text: string, start: number, end: number): string | undefined {
    const names = this.#byLength[end - start];
    if (names !== undefined) for (const name of names) if (isAt(name, text, start)) return name;
    for (const prefix of this.#prefixes) {
      if (isAt(prefix, text, start)) return text.slice(start, end).toLowerCase();
    }
    return undefined;
  }
}

function isAt(name: string, text: string, start: number): boolean {
  for (let index = 0; index < name.length; index++) {
    if ((text.charCodeAt(start + index) | SMALL) !== name.charCodeAt(index)) return false;
  }
  return true;
}
