/** The option that names the address of each broker group for outside clients. */
import { type Option, text } from '../runtime/config/mod.ts';
import { formatAddress, parseAddress, splitAddresses } from '../runtime/mod.ts';

/** host:port by broker name. */
export type ExternalAddresses = ReadonlyMap<string, string>;

const expected = 'brokerName=host:port for each group, separated by ";"';

export function externalAddresses(doc: string): Option<ExternalAddresses> {
  return {
    ...text({ fallback: '', live: true, doc, expected }),
    fallback: new Map(),
    read: (raw) => {
      const value = new Map<string, string>();
      for (const entry of splitAddresses(raw)) {
        const [, name = '', rest = ''] = /^([^=]+)=([^=]+)$/.exec(entry) ?? [];
        const address = parseAddress(rest);
        if (address === undefined || address.port === 0) {
          return { expected, because: `"${entry}" is not of that form` };
        }
        if (value.has(name)) return { expected, because: `"${name}" is there twice` };
        value.set(name, formatAddress(address));
      }
      return { value };
    },
    print: (value) => [...value].map((entry) => entry.join('=')).join(';'),
  };
}
