/** NATS JetStream with one server or a cluster of three. */
import { writeFileSync } from 'node:fs';
import { Running } from '../../processes/running.ts';
import { ADMIN, APPLICATION, type User } from '../frames.ts';
import { writeCertificate } from './certificate.ts';
import { CACHE, LoadProcess } from './load-process.ts';
import { NET, type Place, type Setup, type System, systemOf } from './system.ts';

export async function startNats(setup: Setup, { folder, processes }: Place): Promise<System> {
  const { copies = 1, security } = setup;
  const hosts = Array.from({ length: copies }, (_, index) => `${NET}.17.${index + 1}`);
  const tls = security === undefined ? undefined : writeCertificate(folder, hosts);
  const servers = hosts.map((host) => {
    const file = `${folder}/${host}.conf`;
    const jetstream = { store_dir: `${folder}/${host}` };
    const options = { jetstream, ...serverOptions(hosts, host, tls) };
    writeFileSync(file, JSON.stringify(options, undefined, 2));
    return processes.add(`server ${host}`, new Running([`${CACHE}/nats/nats-server`, '-c', file]));
  });
  await Promise.all(servers.map((server) => server.seen(/Server is ready/)));
  const signIn = tls ? [`${tls}/ca.crt`, APPLICATION.username, APPLICATION.password] : [];
  const command = [`${CACHE}/nats/nats-load`, `${hosts[0]}:4222`, String(copies), ...signIn];
  const pids = servers.map(({ pid }) => pid);
  return systemOf(processes.add('load', new LoadProcess(command)), pids, 1);
}

/** A server's name is its address, so that the load can connect to the leader of the stream. */
function serverOptions(hosts: readonly string[], host: string, folder: string | undefined) {
  const tls = folder && {
    cert_file: `${folder}/tls.crt`,
    key_file: `${folder}/tls.key`,
    ca_file: `${folder}/ca.crt`,
    timeout: 30,
  };
  const signIn = tls ? `${ADMIN.username}:${ADMIN.password}@` : '';
  const cluster = {
    name: 'bench',
    listen: `${host}:6222`,
    routes: hosts.filter((other) => other !== host).map((to) => `nats://${signIn}${to}:6222`),
    ...(tls && { tls, authorization: { ...loginOf(ADMIN), timeout: 30 } }),
  };
  const permissions = { publish: ['bench', '$JS.>'], subscribe: ['_INBOX.>'] };
  const users = [{ ...loginOf(APPLICATION), permissions }];
  return {
    server_name: `${host}:4222`,
    listen: `${host}:4222`,
    ...(hosts.length > 1 && { cluster }),
    ...(tls && { tls, authorization: { users, timeout: 30 } }),
  };
}

const loginOf = ({ username, password }: User) => ({ user: username, password });
