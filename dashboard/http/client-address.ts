/**
 * Finds the client's IP address behind proxies. Each proxy appends the address of its peer to
 * `X-Forwarded-For`, but a browser can put anything before those entries. So the list is read from the
 * end, and only as far as trusted proxies have written it.
 */
import { type AddressRange, isInRanges } from '../../network/access/mod.ts';
import { findIp, formatIp } from '../../protocol/mod.ts';

/** Some proxies add the port, for example the Application Gateway of Azure. */
const WITH_PORT = /^(?:\[(.+)\]|([\d.]+))(?::\d+)?$/;

const NOT_LISTED =
  'X-Forwarded-For is ignored: if this peer is your proxy, add it to trustedProxies';
const NO_PERSON =
  'X-Forwarded-For names nobody behind this peer of trustedProxies: if it is your proxy, let it set that header';

/** If a `warning` is returned, `client` may be the address of a proxy that many people share. */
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
