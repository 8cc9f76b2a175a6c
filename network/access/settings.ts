/** Interprets the access options of a server. `runtime/config/access-options.ts` has already validated them. */
import type { Address } from '../../runtime/mod.ts';
import { isInRanges, parseRange } from './address-range.ts';

export interface AccessSettings {
  readonly authenticationEnabled: boolean;
  /** `withRules`: only for the users that have or had a rule. */
  readonly authorizationEnabled: boolean | 'withRules';
  readonly accessLogOnly: boolean;
  readonly authenticationWhitelist: string;
  readonly authorizationWhitelist: string;
  readonly initAuthenticationUser: string;
  readonly innerClientAuthenticationCredentials: string;
  readonly signAsRole: boolean;
  readonly adminUserPath: string;
  readonly serverUserPath: string;
  readonly proxyProtocolSenders: string;
}

export function proxySendersOf(settings: AccessSettings): (peer: Address) => boolean {
  const listed = listOf(settings.proxyProtocolSenders);
  if (listed.length === 0) return () => !settings.authenticationEnabled;
  const ranges = listed.flatMap((text) => parseRange(text) ?? []);
  return ({ host }) => isInRanges(host, ranges);
}

export function listOf(text: string): string[] {
  return text.split(/[\s,;]+/).filter((part) => part !== '');
}
