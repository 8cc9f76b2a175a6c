/** TLS options for roles that speak remoting. RocketMQ has the same names, mostly as JVM properties. */
import { openSslNameOf, TLS_CIPHERS, TLS_VERSIONS, tlsVersionsOf } from '../mod.ts';
import {
  type ConfigOf,
  type DefaultInputs,
  flag,
  type Option,
  oneOf,
  path,
  secret,
  text,
} from './options.ts';

const hasCertificate = (known: DefaultInputs): boolean =>
  known.text('tls.server.certPath') !== '' || known.text('tls.test.mode.enable') === 'true';

export const requiresClientCertificates = (known: DefaultInputs): boolean =>
  known.text('tls.server.need.client.auth') === 'require';

export const tlsOptions = {
  'tls.test.mode.enable': flag({
    fallback: true,
    doc: 'Whether a server without `tls.server.certPath` makes a self-signed certificate for its first client with TLS. Unlike in RocketMQ, it turns off no other option.',
  }),
  'tls.protocols': namesFrom(TLS_VERSIONS, {
    expected: 'TLSv1.2, TLSv1.3, or both with a comma',
    doc: 'The versions of TLS that this server accepts and calls with; empty: both. Not for the management port.',
  }),
  'tls.ciphers': namesFrom(TLS_CIPHERS, {
    expected: 'cipher suites with commas, such as TLS_AES_256_GCM_SHA384',
    doc: "The same for cipher suites, by Java's or OpenSSL's names; empty: those of Node. A version of TLS is off if the list has none of its suites.",
  }),
  'tls.enable': flag({ fallback: false, doc: 'The default of `useTLS`.' }),
  'tls.server.mode': oneOf(['disabled', 'permissive', 'enforcing'], {
    fallback: {
      says: '`enforcing` if client certificates are required, else `permissive` with a certificate or `tls.test.mode.enable`, else `disabled`',
      of(known) {
        if (requiresClientCertificates(known)) return 'enforcing';
        return hasCertificate(known) ? 'permissive' : 'disabled';
      },
    },
    doc: 'Whether clients cannot, may or must use TLS. TLS and plain connections share a port. It also applies to the replication port of a broker.',
  }),
  'tls.server.certPath': pemFile({
    doc: 'PEM file of the certificate, followed by intermediate certificates. New connections use changed files within five seconds.',
  }),
  'tls.server.keyPath': pemFile({ doc: 'PEM file of the key to `tls.server.certPath`.' }),
  'tls.server.keyPassword': secret({ fallback: '', doc: 'Password of the key, if it has one.' }),
  'tls.server.need.client.auth': oneOf(['none', 'optional', 'require'], {
    fallback: 'none',
    doc: 'Whether clients are asked for a certificate, and refused without one.',
  }),
  'tls.server.authClient': flag({
    fallback: {
      says: '`true` with `tls.server.trustCertPath`, or if client certificates are required',
      of: (known) =>
        known.text('tls.server.trustCertPath') !== '' || requiresClientCertificates(known),
    },
    doc: 'Whether certificates of clients must come from an authority in `tls.server.trustCertPath`. If not, any certificate is accepted.',
  }),
  'tls.server.trustCertPath': pemFile({
    doc: 'PEM file of the authorities whose clients are trusted.',
  }),
  useTLS: flag({
    fallback: { says: '`tls.enable`', of: (known) => known.text('tls.enable') === 'true' },
    doc: 'Whether this server calls others, such as name servers, by TLS. A broker falls back to plain connections for controllers and its master, unless it also has `tls.server.mode=enforcing` and `tls.client.authServer=true`.',
  }),
  'tls.client.authServer': flag({
    fallback: {
      says: '`true` with `tls.client.trustCertPath`',
      of: (known) => known.text('tls.client.trustCertPath') !== '',
    },
    doc: 'Whether servers that are called must show a certificate that is trusted and names their host. If not, any certificate is accepted.',
  }),
  'tls.client.serverName': text({
    fallback: '',
    doc: 'The name that the certificates of all servers have, to be checked instead of the host.',
  }),
  'tls.client.fallback': flag({
    fallback: false,
    doc: 'Whether a server with which the handshake fails is called without TLS. For the time in which a cluster changes to TLS.',
  }),
  'tls.client.trustCertPath': pemFile({
    doc: 'PEM file of the authorities whose servers are trusted; empty: those that Node trusts.',
  }),
  'tls.client.certPath': pemFile({
    doc: 'PEM file of the certificate that is shown to servers which ask for one.',
  }),
  'tls.client.keyPath': pemFile({ doc: 'PEM file of the key to `tls.client.certPath`.' }),
  'tls.client.keyPassword': secret({ fallback: '', doc: 'Password of the key, if it has one.' }),
} as const;

/** Checks these options; call it from the `check` of a schema that includes them. */
export function checkTls(config: ConfigOf<typeof tlsOptions>): string[] {
  const wrong: string[] = [];
  const mode = config['tls.server.mode'];
  if (
    mode !== 'disabled' &&
    config['tls.server.certPath'] === '' &&
    !config['tls.test.mode.enable']
  ) {
    wrong.push(`tls.server.mode is "${mode}": expected a certificate in tls.server.certPath`);
  }
  for (const side of ['server', 'client'] as const) {
    const hasKey = config[`tls.${side}.keyPath`] !== '';
    if (hasKey === (config[`tls.${side}.certPath`] !== '')) continue;
    wrong.push(`tls.${side}.certPath and tls.${side}.keyPath: expected both or neither`);
  }
  if (config['tls.server.authClient'] && config['tls.server.trustCertPath'] === '') {
    wrong.push(
      'Cannot verify client certificates: expected authorities in tls.server.trustCertPath, or tls.server.authClient=false to accept any certificate',
    );
  }
  return [...wrong, ...checkCiphers(config)];
}

function checkCiphers(config: ConfigOf<typeof tlsOptions>): string[] {
  const { 'tls.protocols': protocols, 'tls.ciphers': ciphers } = config;
  if (tlsVersionsOf({ protocols, ciphers }).length > 0) return [];
  return [
    `tls.protocols is "${protocols}": expected a cipher suite of that version in tls.ciphers`,
  ];
}

function pemFile({ doc }: { readonly doc: string }): Option<string> {
  const row = { fallback: '', doc };
  return {
    ...text(row),
    settle: (value, host) => value && (path(row).settle?.(value, host) ?? value),
  };
}

/** An option that lists names. It drops unknown names, but one must remain: empty means "all". */
function namesFrom(
  known: readonly string[],
  row: { readonly expected: string; readonly doc: string },
): Option<string> {
  const find = (name: string) => known.find((one) => one === name || openSslNameOf(one) === name);
  return {
    ...text({ ...row, fallback: '' }),
    read(raw) {
      const names = raw.split(/[\s,:]+/).filter((name) => name !== '');
      const found = names.flatMap((name) => find(name) ?? []);
      const value = found.join(',');
      if (found.length === names.length) return { value };
      return value === ''
        ? { expected: row.expected }
        : { value, instead: 'the others are unknown or too old' };
    },
  };
}
