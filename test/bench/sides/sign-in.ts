/** The token and the certificate with which the user of the loads signs in instead of its password. */
import { readFileSync, writeFileSync } from 'node:fs';
import { makeCertificate } from '../../../runtime/mod.ts';
import { FakeIssuer } from '../../sign-in/issuer.ts';
import { APPLICATION, type User } from '../frames.ts';

const { username } = APPLICATION;

export const SUBJECTS = {
  tokenSubject: `kubernetes:system:serviceaccount:team:${username}`,
  certificateSubject: `CN=${username}`,
};

/** Returns the options of the broker. */
export function writeProofs(folder: string) {
  const valid = { nowMs: Date.now(), validDays: 2 };
  const issuer = makeCertificate({ commonName: 'clients', ...valid });
  const { cert, key } = makeCertificate({
    commonName: username,
    names: [username],
    issuer,
    ...valid,
  });
  const tokens = new FakeIssuer('https://kubernetes.default.svc.cluster.local', 'RS256');
  const files = {
    'clients.pem': issuer.cert,
    'client.pem': cert + key,
    'issuers.json': JSON.stringify([tokens.entry('kubernetes')]),
    token: tokens.serviceAccountToken(username, valid.nowMs, valid.nowMs + 86_400_000),
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(`${folder}/${name}`, text);
  return {
    tokenIssuersPath: `${folder}/issuers.json`,
    'tls.server.need.client.auth': 'optional',
    'tls.server.authClient': true,
    'tls.server.trustCertPath': `${folder}/clients.pem`,
  };
}

/** Like an official client, the load still signs, with a secret key that means nothing. */
export function usersIn(folder: string): Record<'Password' | 'Token' | 'Certificate', User> {
  const named = { username, password: 'none' };
  return {
    Password: APPLICATION,
    Token: { ...named, token: readFileSync(`${folder}/token`, 'utf8') },
    Certificate: { ...named, certificate: `${folder}/client.pem` },
  };
}
