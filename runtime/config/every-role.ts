/** The options that every role's table includes: addresses, management port and metrics. */
import { host, oneOf, port, text } from './options.ts';

const pem = { fallback: '', pattern: /^(?:\/.*)?$/, expected: 'an absolute path' };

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
