/**
 * The address of the person behind proxies. Each proxy appends the address of its peer to
 * `X-Forwarded-For`, and a browser can write anything before that. So the list is read from its end,
 * and only as long as a trusted proxy has written the entry.
 */
import { type AddressRange, isInRanges } from '../../access/mod.ts';
import { findIp, formatIp } from '../../protocol/mod.ts';

/** Some proxies add the port, for example the Application Gateway of Azure. */
const WITH_PORT = /^(?:\[(.+)\]|([\d.]+))(?::\d+)?$/;

const NOT_LISTED =
  'X-Forwarded-For is ignored: if this peer is your proxy, add it to trustedProxies';
const NO_PERSON =
  'X-Forwarded-For names nobody behind this peer of trustedProxies: if it is your proxy, let it set that header';

/** With a `warning`, the address may belong to a proxy, and all people then share it. */
export function clientAddressOf(
  peer: string,
  forwardedFor: string,
  proxies: readonly AddressRange[],
): { readonly client: string; readonly warning?: string } {
  let client = peer;
  for (const entry of forwardedFor.split(',').filter(Boolean).toReversed()) {
    if (!isInRanges(client, proxies)) return { client, warning: NOT_LISTED };
    const address = findIp(entry.trim().replace(WITH_PORT, '$1$2'));
    if (address === undefined) break;
    client = formatIp(address);
  }
  return isInRanges(client, proxies) ? { client, warning: NO_PERSON } : { client };
}
