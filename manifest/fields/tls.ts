/** Encryption of a component's listeners, in RocketMQ's three server modes. */
import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import type { Rule } from '../schema/rule.ts';
import { dnsName, duration, oneOf } from '../schema/scalars.ts';

const DNS_NAME = {
  pattern: '^(\\*\\.)?[a-z0-9]([-.a-z0-9]*[a-z0-9])?$',
  expected: 'a DNS name in lower case',
  maxLength: 253,
};

export const tlsBlock = (mode: 'Disabled' | 'Permissive' = 'Disabled') =>
  block(
    {
      mode: oneOf(['Disabled', 'Permissive', 'Enforcing'], {
        default: mode,
        description:
          'Whether clients may, or must, use TLS. With Disabled, all servers but proxies still accept it, with a self-signed certificate.',
      }),
      issuer: block(
        {
          type: oneOf(['Operator', 'Secret', 'CertManager'], {
            default: 'Operator',
            description: 'Where certificates come from.',
          }),
          secretName: Type.Optional(
            Type.String({
              description: 'For type Secret: it has `tls.crt`, `tls.key` and `ca.crt`.',
            }),
          ),
          issuerRef: Type.Optional(
            block(
              {
                name: Type.String({ minLength: 1, description: 'Name of the issuer.' }),
                kind: Type.String({
                  pattern: '^[A-Za-z][A-Za-z0-9]*$',
                  expected: 'a kind such as ClusterIssuer',
                  maxLength: 63,
                  default: 'Issuer',
                  description: 'Issuer, ClusterIssuer, or a kind of `group`.',
                }),
                group: Type.Optional(dnsName('API group of an external issuer.')),
              },
              { description: 'For type CertManager.' },
            ),
          ),
        },
        { default: {}, description: 'Who signs.' },
      ),
      clientAuth: oneOf(['None', 'Optional', 'Required'], {
        default: 'None',
        description: 'Whether clients show a certificate.',
      }),
      clientCaSecretName: Type.Optional(
        Type.String({
          description:
            "A Secret whose `ca.crt` has the authorities of the clients' certificates. A RocketMQCluster adds the authority of its servers; for any other kind, include it yourself.",
        }),
      ),
    },
    { default: {}, description: 'Transport encryption.' },
  );

const serverName = () =>
  Type.String({
    ...DNS_NAME,
    description:
      'A name in the certificates of all servers. They check it when they call each other.',
  });

/** The `tls` block of name servers, controllers and brokers. */
export const serverTlsBlock = () =>
  block(
    { ...tlsBlock().properties, serverName: Type.Optional(serverName()) },
    { default: {}, description: 'Transport encryption.' },
  );

export const clusterTlsBlock = () =>
  block({
    ...tlsBlock().properties,
    dnsNames: Type.Array(Type.String(DNS_NAME), {
      maxItems: 100,
      description:
        'More names or IPv4 addresses for the certificate, such as those of load balancers.',
    }),
    overlap: duration({
      description:
        'How long a new authority is published before it is used, and how long the old one stays trusted afterwards; 24h when left out.',
    }),
  });

/** TLS for a proxy's connections to brokers. The proxy's `tls` block is for its clients. */
export const brokerTlsBlock = () =>
  block(
    {
      mode: oneOf(['Permissive', 'Enforcing'], {
        default: 'Enforcing',
        description: 'Permissive: servers without TLS are called without it.',
      }),
      secretName: Type.String({
        description: 'A Secret with `ca.crt`, and with `tls.crt` and `tls.key` to show to servers.',
      }),
      serverName: serverName(),
    },
    { description: 'Encryption of its calls of name servers and brokers.' },
  );

export type TlsSpec = Static<ReturnType<typeof tlsBlock>>;
export type ServerTlsSpec = Static<ReturnType<typeof serverTlsBlock>>;
export type BrokerTlsSpec = Static<ReturnType<typeof brokerTlsBlock>>;

export const requiredCertificateRule: Rule = {
  path: 'spec.tls.mode',
  cel: "self.tls.clientAuth != 'Required' || self.tls.mode == 'Enforcing'",
  message: '`clientAuth: Required` needs the mode Enforcing, or clients could connect without TLS',
};

export const serverTlsRules: readonly Rule[] = [
  {
    path: 'spec.tls',
    cel: "self.tls.mode == 'Disabled' || self.tls.issuer.type == 'Secret' && has(self.tls.issuer.secretName) && has(self.tls.serverName)",
    message:
      'only a RocketMQCluster gets certificates issued: set `tls` there, or set `issuer.type: Secret`, `issuer.secretName` and `serverName`',
  },
  requiredCertificateRule,
];
