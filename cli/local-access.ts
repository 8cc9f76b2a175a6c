/** Checks that a broker and a proxy in one process use the same access control. */
import type { BrokerConfig } from '../broker/mod.ts';
import { type ProxyConfig, proxySchema } from '../proxy/mod.ts';

const SWITCHES = ['authenticationEnabled', 'authorizationEnabled'] as const;

/** `proxy` is the proxy's configuration with the settings that it takes from the broker. */
export function findAccessProblems(broker: BrokerConfig, proxy: ProxyConfig): string[] {
  return [
    ...(proxySchema.check?.(proxy) ?? []),
    ...SWITCHES.filter((key) => proxy[key] === true && broker[key] !== true).map(
      (key) =>
        `${key} is "true" only for the proxy, so the broker's port is open: expected it and the users in the broker's file, which holds for both`,
    ),
  ];
}
