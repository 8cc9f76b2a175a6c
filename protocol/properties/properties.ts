/**
 * A message's properties as one text: `name 0x01 value 0x02`, repeated.
 *
 * Reading is as lenient as in RocketMQ: the last separator may be missing, items without a name or
 * a value are skipped, and of duplicate names the last one is used.
 */
export const NAME_SEPARATOR = 1;
export const PROPERTY_SEPARATOR = 2;

/** The largest length that fits the 16 bits in a record. */
export const PROPERTIES_BYTES_MAX = 32_767;

export type Properties = ReadonlyMap<string, string>;

export function parseProperties(source: string | Buffer): Map<string, string> {
  const text = typeof source === 'string' ? source : source.toString('utf8');
  const properties = new Map<string, string>();
  let separator = text.indexOf('\u0001');
  for (let start = 0; separator >= 0; ) {
    const found = text.indexOf('\u0002', start);
    const end = found < 0 ? text.length : found;
    if (separator > start && separator < end - 1) {
      properties.set(text.slice(start, separator), text.slice(separator + 1, end));
    }
    start = end + 1;
    if (separator < start) separator = text.indexOf('\u0001', start);
  }
  return properties;
}

export function formatProperties(properties: Properties): string {
  let text = '';
  for (const [name, value] of properties) text += `${name}\u0001${value}\u0002`;
  return text;
}
