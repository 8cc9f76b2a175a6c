/** Finds where each term begins in a DLedger log. Reads only the files in which a term begins. */
import type { Segments } from '../files/segments.ts';
import { LogScan, type ScannedRecord } from './log-scan.ts';

export interface Term {
  readonly term: number;
  /** The end of the last record of an earlier term, or the start of the log. */
  readonly start: number;
  /** Only for the last term: the log ends in damage, which may hide a later term. */
  readonly mayNotBeLast?: true;
}

/** Records without a header count as term 0, and so do all records before them. */
export function findTerms(segments: Segments, end: number): Term[] {
  const scan = new LogScan(segments);
  const starts = segments.starts.filter((start) => start < end);
  const firstTerms = starts.map((start) => {
    const first = scan.find(start);
    return first?.isChanged ? undefined : first?.term;
  });
  let terms: Term[] = [];
  let lastEnd = segments.start;
  let isEndKnown = true as boolean;
  const onDamage = (): void => void (isEndKnown = false);
  const visit = (record: ScannedRecord): void => {
    const { term } = record;
    // Ignore the term of the first record after damage, because the scan finds it without its header.
    const isOwnTerm = record.headerBytes > 0 || record.start === lastEnd || terms.length === 0;
    // Records of an unknown term count towards the next known term. Otherwise a repair could replace
    // them with unacknowledged records of the earlier term's leader.
    isEndKnown = isOwnTerm && !record.isChanged;
    if (!isEndKnown) return;
    if (term !== terms.at(-1)?.term) {
      terms = term === 0 ? [{ term, start: segments.start }] : [...terms, { term, start: lastEnd }];
    }
    lastEnd = record.end;
  };
  for (const [index, start] of starts.entries()) {
    const isUniform =
      firstTerms[index] !== undefined && firstTerms[index] === firstTerms[index + 1];
    const until = isUniform ? start + 1 : Math.min(end, start + segments.fileBytes);
    if (firstTerms[index] === 0) lastEnd = start;
    const scannedEnd = scan.run(start, visit, { until, validEnd: until, onDamage });
    // The blank record that ends the plain part of a log belongs to the plain part.
    if (firstTerms[index] === 0) lastEnd = scannedEnd;
  }
  const last = terms.at(-1);
  if (isEndKnown || last === undefined || last.term === 0) return terms;
  return terms.with(-1, { ...last, mayNotBeLast: true });
}
