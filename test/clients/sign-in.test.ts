/**
 * Official clients without a password. All send while their tokens, a key of the issuer and a
 * certificate are replaced, and go on until the last of these expire at the same moment.
 */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { makeCertificate, RECONNECT_BEFORE_MS } from '../../runtime/mod.ts';
import { Driver, LANGUAGES } from '../grpc-clients/driver.ts';
import { runMqadmin } from '../processes/java.ts';
import { Running } from '../processes/running.ts';
import { FakeIssuer } from '../sign-in/issuer.ts';
import { ADMIN, ClosedServers, PASSWORD } from './closed-servers.ts';
import { ClientPrograms } from './programs.ts';

type Proof = 'oidc' | 'account' | 'certificate';
type Library = 'java' | 'proxied-java' | 'go' | 'grpc-java' | 'grpc-node' | 'grpc-go';

const NET = '127.0.193';
const TOKEN_MS = 10_000;
const LAST_MS = 50_000;
const GANTRY = `${import.meta.dirname}/../../bin/gantry`;
const open = new AsyncDisposableStack();
const servers = open.use(new ClosedServers(NET));
const corp = new FakeIssuer(`https://${NET}.1:8443`, 'RS256');
const kubernetes = new FakeIssuer('https://kubernetes.default.svc.cluster.local', 'RS256');

beforeAll(async () => {
  const { authorityFile: trustCertPath, folder } = servers;
  const issuers = [
    { ...corp.entry('corp'), keys: undefined, trustCertPath },
    kubernetes.entry('kubernetes'),
  ];
  writeFileSync(`${folder}/issuers.json`, JSON.stringify(issuers));
  await servers.start('permissive', {
    tokenIssuersPath: `${folder}/issuers.json`,
    // For the remoting client of Go.
    tokensWithoutTls: true,
    'tls.server.need.client.auth': 'optional',
    'tls.server.authClient': true,
    'tls.server.trustCertPath': trustCertPath,
  });
  const [cert, key] = ['pem', 'key'].map((kind) => readFileSync(`${folder}/server.${kind}`));
  const page = { issuer: corp.address, jwks_uri: `${corp.address}/keys` };
  const site = createServer({ cert, key }, ({ url }, response) => {
    response.end(JSON.stringify(url === '/keys' ? { keys: corp.keys } : page));
  });
  open.use(site.listen(8443, `${NET}.1`));
});

afterAll(() => open.disposeAsync());

function folderOf(name: string): string {
  mkdirSync(`${servers.folder}/clients/${name}/client/conf`, { recursive: true });
  return `${servers.folder}/clients/${name}`;
}

function writeProof(name: string, proof: Proof, endMs: number): string {
  const request = { commonName: name, names: [name], issuer: servers.authority, validDays: 1 };
  const makers = {
    oidc: () => corp.token(name, endMs),
    account: () => kubernetes.serviceAccountToken(name, Date.now(), endMs),
    certificate: () =>
      Object.values(makeCertificate({ ...request, nowMs: endMs - 86_400_000 })).join(''),
  };
  const path = `${folderOf(name)}/proof`;
  writeFileSync(`${path}.new`, makers[proof]());
  renameSync(`${path}.new`, path);
  return path;
}

/** Returns the variables of its client. */
async function addUser(name: string, proof: Proof, endMs: number): Promise<Record<string, string>> {
  const subjects = {
    oidc: { tokenSubject: `corp:${name}` },
    account: { tokenSubject: `kubernetes:system:serviceaccount:team:${name}` },
    certificate: { certificateSubject: `CN=${name}` },
  };
  await servers.addApplication(name, { hasPassword: false, ...subjects[proof] });
  const path = writeProof(name, proof, endMs);
  const java = `-Xmx256m -Dtls.enable=true -Dtls.test.mode.enable=false -Dtls.client.authServer=true -Dtls.client.trustCertPath=${servers.authorityFile}`;
  const own = `-Dtls.client.certPath=${path} -Dtls.client.keyPath=${path}`;
  const shown =
    proof === 'certificate'
      ? { CERTIFICATE_FILE: path, SERVER_NAME: `${NET}.3`, PEER_JAVA: `${java} ${own}` }
      : { TOKEN_FILE: path, PEER_JAVA: java };
  return { ACCESS_KEY: name, SECRET_KEY: 'none', ...shown };
}

async function startDriver(language: (typeof LANGUAGES)[number], name: string, more: object) {
  const { authorityFile, grpcProxy } = servers;
  const trust = { GRPC_DEFAULT_SSL_ROOTS_FILE_PATH: authorityFile, SSL_CERT_FILE: authorityFile };
  const options = { timeoutSeconds: 30, variables: { ...trust, ...more } };
  const driver = open.use(new Driver(language, grpcProxy, folderOf(name), options));
  await driver.run('producer', name);
  return () => driver.run('send', name, 'x', 'red', '-', '-');
}

/** Resolves after the first send. `sent` resolves at the first failure, with the count until then. */
async function startSending(library: Library, name: string, variables: Record<string, string>) {
  const language = LANGUAGES.find((one) => library === `grpc-${one}`);
  if (language === undefined) {
    const address = library === 'proxied-java' ? servers.remotingProxy : servers.nameServer;
    const programs = new ClientPrograms(address, folderOf(name), variables);
    const sender = open.use(programs.repeat(library === 'go' ? 'go' : 'java', name));
    await sender.seen(/^sent 0$/m, 60_000);
    return { sent: sender.exited.then(() => sender.output.split('\nsent ').length) };
  }
  const send = await startDriver(language, name, variables);
  await send();
  const goOn = async (): Promise<number> => {
    let count = 1;
    for (; await send().catch(() => false); count++) await sleep(20);
    return count;
  };
  return { sent: goOn() };
}

test('no send is refused while tokens and certificates are replaced, and all end with the last', async () => {
  let endMs = Number.POSITIVE_INFINITY;
  const outcomes: Promise<{ name: string; sent: number; lateMs: number }>[] = [];
  const start = async (library: Library, proof: Proof, untilMs: number): Promise<void> => {
    const name = `${library}-${proof}`;
    const { sent } = await startSending(library, name, await addUser(name, proof, untilMs));
    outcomes.push(sent.then((count) => ({ name, sent: count, lateMs: Date.now() - endMs })));
  };
  const rotate = async (library: Library, proof: Proof): Promise<void> => {
    // A client reads its first token before it starts, which takes long on a busy machine.
    await start(library, proof, Date.now() + LAST_MS);
    const untilMs = () => Math.min(Date.now() + TOKEN_MS, endMs);
    open.use(setInterval(() => writeProof(`${library}-${proof}`, proof, untilMs()), 1000));
  };
  await rotate('proxied-java', 'account');
  for (const library of ['grpc-java', 'java', 'grpc-node', 'grpc-go'] as const) {
    for (const proof of ['oidc', 'account'] as const) await rotate(library, proof);
  }
  endMs = Math.ceil(Date.now() / 1000) * 1000 + LAST_MS;
  // It ends in time only if it has moved to its second certificate.
  await start('grpc-go', 'certificate', Date.now() + RECONNECT_BEFORE_MS + TOKEN_MS);
  writeProof('grpc-go-certificate', 'certificate', endMs);
  await start('java', 'certificate', endMs);
  for (const proof of ['oidc', 'account'] as const) await start('go', proof, endMs);
  corp.addKey();
  await sleep(endMs - 1000 - Date.now());
  expect(servers.refusals).toEqual([]);
  const ended = await Promise.all(outcomes);
  console.table(ended);
  expect(ended.filter(({ lateMs }) => lateMs < 0 || lateMs > LAST_MS)).toEqual([]);
});

test('mqadmin signs in by certificate', async () => {
  const env = await addUser('tool', 'certificate', Date.now() + 3_600_000);
  writeFileSync(`${folderOf('tool')}/client/conf/tools.yml`, 'accessKey: tool\nsecretKey: none\n');
  const words = `sendMessage -t tool -p hello -n ${servers.nameServer}`.split(' ');
  expect(await runMqadmin(words, { folder: folderOf('tool'), env })).toContain('SEND_OK');
});

test('gantry admin creates a user without a password, and signs in as that user', async () => {
  const run = async (words: string, env: Record<string, string>): Promise<string> => {
    const all = `admin ${words} -n ${servers.nameServer} --tls ${servers.authorityFile}`;
    await using command = new Running([GANTRY, ...all.split(' ')], { cwd: servers.folder, env });
    await command.done();
    return command.output;
  };
  const admin = { GANTRY_ACCESS_KEY: ADMIN.accessKey, GANTRY_SECRET_KEY: ADMIN.secretKey };
  await run('user create ada --type Super --token-subject corp:ada', admin);
  const [ada, endMs] = [{ GANTRY_ACCESS_KEY: 'ada' }, Date.now() + 3_600_000];
  const byToken = { ...ada, GANTRY_TOKEN_FILE: writeProof('ada', 'oidc', endMs) };
  await run('user update ada --certificate-subject CN=ada', byToken);
  const list = await run(`user list --certificate ${writeProof('ada', 'certificate', endMs)}`, ada);
  expect(list).toMatch(/^ada .* {2}corp:ada; CN=ada$/m);
});

test.each(LANGUAGES)(
  'a signature of the gRPC client for %s counts in the first time zone',
  async (language) => {
    const name = `zone-${language}`;
    await servers.addApplication(name);
    const variables = { ACCESS_KEY: name, SECRET_KEY: PASSWORD, TZ: 'Pacific/Kiritimati' };
    await expect((await startDriver(language, name, variables))()).resolves.toBeDefined();
  },
);
