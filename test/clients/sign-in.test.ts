/**
 * Official clients without a password. All send while their tokens, a key of the issuer and a
 * certificate are replaced, and go on until the last of these expire at the same moment. The test
 * moves the clock of the servers, so nothing expires because a client is slow.
 */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { makeCertificate, RECONNECT_BEFORE_MS } from '../../runtime/mod.ts';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import { ADMIN } from '../cluster/spec.ts';
import { Driver, LANGUAGES } from '../grpc-clients/driver.ts';
import { isAtLeast, isSearch } from '../levels/level.ts';
import { runMqadmin } from '../processes/java.ts';
import { Running } from '../processes/running.ts';
import { FakeIssuer } from '../sign-in/issuer.ts';
import {
  addApplication,
  closedSpec,
  PASSWORD,
  refusalsOf,
  remotingProxyOf,
} from './closed-cluster.ts';
import { MovedClock } from './moved-clock.ts';
import { ClientPrograms } from './programs.ts';

type Proof = 'oidc' | 'account' | 'certificate';
/** `fixed`: it keeps its first proof. */
type Row = readonly [library: string, proof: Proof, use: 'rotates' | 'fixed'];

const FEW: readonly Row[] = [
  ['java', 'account', 'rotates'],
  ['grpc-node', 'oidc', 'rotates'],
  ['grpc-go', 'account', 'rotates'],
  ['grpc-go', 'certificate', 'fixed'],
  ['go', 'oidc', 'fixed'],
];
const ALL: readonly Row[] = [
  ...(['oidc', 'account'] as const).flatMap((proof): Row[] => [
    ...['java', 'older-java', 'grpc-java', 'grpc-node', 'grpc-go', 'grpc-python'].map(
      (library): Row => [library, proof, 'rotates'],
    ),
    ['go', proof, 'fixed'],
  ]),
  ['proxied-java', 'account', 'rotates'],
  ...['java', 'older-java', 'grpc-python'].map((library): Row => [library, 'certificate', 'fixed']),
  ['grpc-go', 'certificate', 'rotates'],
];
const ROUNDS = isSearch ? 5 : 2;
/** The release level starts 19 clients, which share two cores. */
const TEST_MS = 840_000;
/** Longer than the test may take. */
const MARGIN_MS = TEST_MS + 60_000;
const ROUND_MS = 2 * MARGIN_MS;
/** They take more than the second in which servers end what has expired. */
const SENDS_A_STEP = 60;
const RECONNECT_MS = 20_000;
const GANTRY = `${import.meta.dirname}/../../bin/gantry`;
const open = new AsyncDisposableStack();
const servers = open.use(await ProcessCluster.make(closedSpec('permissive')));
const authorityFile = `${servers.folder}/ca.pem`;
const proxy = servers.server('proxy0');
/** The certificate of the servers is valid for it. */
const issuerHost = servers.server('names0').host.address;
const clock = new MovedClock(servers.folder);
const corp = new FakeIssuer(`https://${issuerHost}:8443`, 'RS256');
const kubernetes = new FakeIssuer('https://kubernetes.default.svc.cluster.local', 'RS256');

beforeAll(async () => {
  const { folder } = servers;
  const issuers = [
    { ...corp.entry('corp'), keys: undefined, trustCertPath: authorityFile },
    kubernetes.entry('kubernetes'),
  ];
  writeFileSync(`${folder}/issuers.json`, JSON.stringify(issuers));
  const settings = [
    `tokenIssuersPath=${folder}/issuers.json`,
    // For the remoting client of Go.
    'tokensWithoutTls=true',
    'tls.server.need.client.auth=optional',
    'tls.server.authClient=true',
    `tls.server.trustCertPath=${authorityFile}`,
  ];
  for (const server of [servers.server('a0'), proxy]) server.configure(settings);
  vi.stubEnv('NODE_OPTIONS', clock.nodeOption);
  await servers.heal();
  vi.unstubAllEnvs();
  const [cert, key] = ['pem', 'key'].map((kind) => readFileSync(`${folder}/server.${kind}`));
  const page = { issuer: corp.address, jwks_uri: `${corp.address}/keys` };
  const site = createServer({ cert, key }, ({ url }, response) => {
    response.end(JSON.stringify(url === '/keys' ? { keys: corp.keys } : page));
  });
  open.use(site.listen(8443, issuerHost));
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
  await addApplication(servers, name, { hasPassword: false, ...subjects[proof] });
  const path = writeProof(name, proof, endMs);
  const java = `-Xmx256m -Dtls.enable=true -Dtls.test.mode.enable=false -Dtls.client.authServer=true -Dtls.client.trustCertPath=${authorityFile}`;
  const own = `-Dtls.client.certPath=${path} -Dtls.client.keyPath=${path}`;
  const shown =
    proof === 'certificate'
      ? { CERTIFICATE_FILE: path, SERVER_NAME: proxy.host.address, PEER_JAVA: `${java} ${own}` }
      : { TOKEN_FILE: path, PEER_JAVA: java };
  return { ACCESS_KEY: name, SECRET_KEY: 'none', ...shown };
}

async function startDriver(language: (typeof LANGUAGES)[number], name: string, more: object) {
  const trust = { GRPC_DEFAULT_SSL_ROOTS_FILE_PATH: authorityFile, SSL_CERT_FILE: authorityFile };
  const options = { timeoutSeconds: 30, variables: { ...trust, ...more } };
  const driver = open.use(new Driver(language, proxy.address, folderOf(name), options));
  await driver.run('producer', name);
  return () => driver.run('send', name, 'x', 'red', '-', '-');
}

/** The result counts the sends, until one fails. */
async function startSending(
  library: string,
  name: string,
  variables: Record<string, string>,
): Promise<() => { sent: number; failure: string | undefined }> {
  const language = LANGUAGES.find((one) => library === `grpc-${one}`);
  if (language === undefined) {
    const address = library === 'proxied-java' ? remotingProxyOf(servers) : servers.nameServers;
    const env = { ...variables, ...(library === 'older-java' && { PEER_LIBRARY: 'older' }) };
    const programs = new ClientPrograms(address, folderOf(name), env);
    const sender = open.use(programs.repeat(library === 'go' ? 'go' : 'java', name));
    await sender.seen(/^sent 0$/m, MARGIN_MS);
    return () => ({
      sent: sender.output.match(/^sent /gm)?.length ?? 0,
      failure: sender.exit && sender.tail(),
    });
  }
  const send = await startDriver(language, name, variables);
  await send();
  let sent = 1;
  let failure: string | undefined;
  const goOn = async (): Promise<void> => {
    for (; ; sent++) await sleep(20).then(send);
  };
  goOn().catch((error: unknown) => (failure = String(error)));
  return () => ({ sent, failure });
}

async function startProducer([library, proof, use]: Row, lastMs: number) {
  const name = `${library}-${proof}`;
  const reconnects = proof === 'certificate' && use === 'rotates';
  const firstMs = clock.nowMs + (reconnects ? RECONNECT_BEFORE_MS + RECONNECT_MS : MARGIN_MS);
  const variables = await addUser(name, proof, use === 'fixed' ? lastMs : firstMs);
  const state = await startSending(library, name, variables);
  if (reconnects) {
    writeProof(name, proof, lastMs);
    // The proxy asks for the next certificate by a timer, which ignores the wall clock.
    await sleep(RECONNECT_MS);
  }
  return { name, proof, state, rotatesToken: use === 'rotates' && !reconnects };
}

test('mqadmin signs in by certificate', async () => {
  const env = await addUser('tool', 'certificate', Date.now() + 3_600_000);
  writeFileSync(`${folderOf('tool')}/client/conf/tools.yml`, 'accessKey: tool\nsecretKey: none\n');
  const words = `sendMessage -t tool -p hello -n ${servers.nameServers}`.split(' ');
  expect(await runMqadmin(words, { folder: folderOf('tool'), env })).toContain('SEND_OK');
});

test('gantry admin creates a user without a password, and signs in as that user', async () => {
  const run = async (words: string, env: Record<string, string>): Promise<string> => {
    const all = `admin ${words} -n ${servers.nameServers} --tls ${authorityFile}`;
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

test.each(LANGUAGES.filter((one) => isAtLeast('release') || one === 'go'))(
  'a signature of the gRPC client for %s counts in the first time zone',
  async (language) => {
    const name = `zone-${language}`;
    await addApplication(servers, name);
    const variables = { ACCESS_KEY: name, SECRET_KEY: PASSWORD, TZ: 'Pacific/Kiritimati' };
    await expect((await startDriver(language, name, variables))()).resolves.toBeDefined();
  },
);

// The last test, because the clock stays ahead.
test(
  'no send is refused while tokens and certificates are replaced, and all end with the last',
  async () => {
    const lastMs = clock.nowMs + ROUNDS * ROUND_MS + MARGIN_MS;
    const producers: Awaited<ReturnType<typeof startProducer>>[] = [];
    const rows = isAtLeast('release') ? ALL : FEW;
    for (const row of rows) producers.push(await startProducer(row, lastMs));
    const states = () => producers.map(({ name, state }) => ({ name, ...state() }));
    const sendOn = async (): Promise<void> => {
      const wanted = states().map(({ sent }) => sent + SENDS_A_STEP);
      while (states().some(({ failure, sent }, at) => !failure && sent < (wanted[at] ?? 0))) {
        await sleep(100);
      }
    };
    for (let round = 0; round < ROUNDS; round++) {
      if (round === 1) corp.addKey();
      for (const { name, proof } of producers.filter((one) => one.rotatesToken)) {
        writeProof(name, proof, clock.nowMs + ROUND_MS + MARGIN_MS);
      }
      await sendOn();
      clock.advance(ROUND_MS);
      await sendOn();
    }
    expect([...refusalsOf(servers), ...states().filter(({ failure }) => failure)]).toEqual([]);
    clock.advance(MARGIN_MS);
    await sendOn();
    console.table(states(), ['name', 'sent']);
    expect(states().filter(({ failure }) => !failure)).toEqual([]);
  },
  TEST_MS,
);
