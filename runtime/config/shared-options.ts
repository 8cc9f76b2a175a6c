/**
 * The options that several roles share. Every role has those for addresses, management port and
 * metrics.
 */
import { addresses, type ConfigOf, flag, host, integer, oneOf, port, text } from './options.ts';

const pem = { fallback: '', pattern: /^(?:\/.*)?$/, expected: 'an absolute path' };

/** The options that every role's table includes: addresses, management port and metrics. */
export const everyRole = {
  bindAddress: host({
    fallback: {
      says: '`::`, which is every address; `0.0.0.0` on a machine without IPv6',
      of: (known) => known.host.anyAddress ?? '0.0.0.0',
    },
    doc: 'The address to listen on. `0.0.0.0` means all IPv4 addresses.',
  }),
  managementAddress: host({
    fallback: { says: '`bindAddress`', of: (known) => known.text('bindAddress') },
    doc: 'Address of the management port.',
  }),
  managementPort: port({
    fallback: 8090,
    doc: 'Port of `/metrics`, `/livez` and `/readyz`; 0 takes any free one.',
  }),
  managementTlsMode: oneOf(['disabled', 'permissive', 'enforcing'], {
    fallback: {
      says: '`enforcing` with `managementTrustCertPath`, else `disabled`',
      of: (known) => (known.text('managementTrustCertPath') === '' ? 'disabled' : 'enforcing'),
    },
    doc: 'Whether `/metrics` cannot, may or must be read with TLS, on the same ports. `/livez` and `/readyz` never need TLS.',
  }),
  managementCertPath: text({
    ...pem,
    doc: 'PEM file of the certificate of these ports. Changes apply within five seconds.',
  }),
  managementKeyPath: text({ ...pem, doc: 'PEM file of the key to `managementCertPath`.' }),
  managementTrustCertPath: text({
    ...pem,
    doc: 'PEM file of authorities. If it is set, `/metrics` with TLS needs a client certificate of one of them.',
  }),
  metricsExporterType: oneOf(['DISABLE', 'PROM'], {
    fallback: 'DISABLE',
    doc: '`PROM` serves `/metrics` on `metricsPromExporterPort` too, where the Java server has it.',
  }),
  metricsPromExporterHost: host({
    fallback: { says: '`bindAddress`', of: (known) => known.text('bindAddress') },
    doc: 'Address of the second `/metrics`.',
  }),
  metricsPromExporterPort: port({
    fallback: 5557,
    doc: 'Port of the second `/metrics`.',
  }),
  metricsLabel: text({
    fallback: '',
    pattern: /^(?:[a-zA-Z_]\w*:[^,:]*(?:,[a-zA-Z_]\w*:[^,:]*)*)?$/,
    expected: 'label:value,label:value…',
    doc: 'Labels that every series gets, unless it has its own label of that name.',
  }),
} as const;

const period = { java: 'long', min: 100, max: 86_400_000 } as const;

/** The parts of an address server's URL. A proxy has other names for these options. */
export const addressServer = {
  domain: text({
    fallback: '',
    pattern: /^(?:[\w.-]+(?::\d{1,5})?)?$/,
    expected: 'host or host:port',
    doc: 'The address server, which lists the name servers at `http://<domain>/rocketmq/<subgroup>`. Its port is 8080 if none is given. Unlike in RocketMQ, there is no default host.',
  }),
  subgroup: text({
    fallback: '',
    pattern: /^[!-~]*$/,
    expected: 'a part of a URL, without blanks',
    doc: 'The subgroup in the URL of the address server; `nsaddr` if it is empty.',
  }),
};

export const nameServerOptions = {
  namesrvAddr: addresses({
    fallback: { says: 'the environment variable NAMESRV_ADDR', of: () => [] },
    live: true,
    doc: 'The name servers to register with. A broker registers with each of them.',
  }),
  fetchNameSrvAddrByDnsLookup: flag({
    fallback: false,
    doc: 'Whether every address of a host name in `namesrvAddr` is a name server of its own, as with a headless Service.',
  }),
  updateNameServerAddrPeriod: integer({
    ...period,
    fallback: 120_000,
    doc: 'Milliseconds between two lookups of `fetchNameSrvAddrByDnsLookup`.',
  }),
  fetchNamesrvAddrByAddressServer: flag({
    fallback: false,
    doc: 'Whether `rmqAddressServerDomain` is asked for the name servers if `namesrvAddr` is empty.',
  }),
  rmqAddressServerDomain: addressServer.domain,
  rmqAddressServerSubGroup: addressServer.subgroup,
  fetchNamesrvAddrInterval: integer({
    ...period,
    fallback: 10_000,
    doc: 'Milliseconds between two questions to the address server.',
  }),
} as const;

type NameServerSettings = ConfigOf<typeof nameServerOptions>;

export function usesAddressServer(config: NameServerSettings): boolean {
  const { fetchNamesrvAddrByAddressServer: isWanted, namesrvAddr, rmqAddressServerDomain } = config;
  return isWanted && rmqAddressServerDomain !== '' && namesrvAddr.length === 0;
}

/** The option of brokers and proxies for the fair shares of tenants. */
export const shareOptions = {
  fairSharePercent: integer({
    fallback: 75,
    min: 0,
    max: 100,
    doc: 'While several tenants are active, they divide this much of the time of the event loop by their weights. Less keeps latencies lower, and more allows higher rates. 0 switches fair shares off. An option of Gantry.',
  }),
  fairShareDelayFactor: integer({
    fallback: 100,
    min: 0,
    max: 1000,
    doc: 'A tenant that stays above its share pays this many times for long steps that delay tenants within theirs. More keeps their latencies lower, and less allows it a higher rate. An option of Gantry.',
  }),
};
