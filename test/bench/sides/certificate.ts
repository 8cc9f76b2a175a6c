/** The certificate of all servers of a side. It signs itself, so it is also the authority. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync } from 'node:fs';

export const SERVER_NAME = 'servers';

/** Writes `tls.crt`, `tls.key` and `ca.crt`, as a Secret has them, and returns their folder. */
export function writeCertificate(parent: string, hosts: readonly string[] = []): string {
  const folder = `${parent}/tls`;
  const names = [`DNS:${SERVER_NAME}`, ...hosts.map((host) => `IP:${host}`)];
  const request = [
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2',
    `-subj /CN=${SERVER_NAME} -addext subjectAltName=${names.join(',')}`,
    '-keyout tls.key -out tls.crt',
  ];
  mkdirSync(folder, { recursive: true });
  execFileSync('openssl', request.join(' ').split(' '), { cwd: folder, stdio: 'pipe' });
  copyFileSync(`${folder}/tls.crt`, `${folder}/ca.crt`);
  return folder;
}
