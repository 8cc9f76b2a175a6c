/**
 * A broker backs up to a real S3 server with TLS, and the commands list and restore its backups. They
 * use all sources of keys.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { gantry, optionFile, startBroker } from '../processes/gantry.ts';
import { send, served } from '../processes/numbered-messages.ts';
import { Scratch } from '../processes/scratch.ts';
import { ROLE_ARN, startAgent, startIssuer } from '../s3/identity-stand-ins.ts';
import { BUCKET, KEYS, startSeaweed } from '../s3/seaweed.ts';

const SIZES = { mappedFileSizeCommitLog: 16 * 1024 * 1024 };
/** These messages fill more than one part. */
const EARLY = 1000;

interface Listed {
  readonly time: string;
  readonly logBytes: number;
  readonly addedBytes: number;
}

test('backups in S3 restore the messages up to a time, unless an object is damaged', async () => {
  using scratch = new Scratch();
  using issuer = await startIssuer();
  await using s3 = await startSeaweed(join(scratch.path, 's3'), '127.0.0.1', issuer.iam);
  using agent = await startAgent(s3.client.endpoint.origin);
  const token = join(scratch.path, 'token');
  writeFileSync(token, issuer.token);
  const [endpoint, ca] = [`https://127.0.0.1:${s3.port}`, join(s3.credentialsPath, 'ca.crt')];
  const byRole = ['--sts-endpoint', endpoint, '--role-arn', ROLE_ARN, '--token-file', token];
  const byAgent = ['--pod-identity-endpoint', agent.url, '--token-file', token];
  const byFiles = ['--credentials', s3.credentialsPath];
  const run = async (command: readonly string[], code = 0, keys = byFiles) => {
    const place = ['--endpoint', endpoint, '--bucket', BUCKET, '--prefix', 'mq/one', '--ca', ca];
    const flags = [...place, ...keys, '--cluster', 'DefaultCluster'];
    await using running = gantry(['backups', ...command, ...flags]);
    return await running.done(code);
  };
  const list = async () => JSON.parse(await run(['list', '-o', 'json'])) as Listed[];
  const backedUp = {
    backupEndpoint: endpoint,
    backupBucket: BUCKET,
    backupPrefix: 'mq/one',
    backupTrustCertPath: ca,
    backupId: 'first',
  };
  const ofRole = { backupStsEndpoint: endpoint, backupRoleArn: ROLE_ARN, backupTokenPath: token };
  await using original = await startBroker({
    address: '127.0.183.1:10911',
    folder: join(scratch.path, 'original'),
    options: { ...SIZES, ...backedUp, ...ofRole, backupSchedule: '*/3 * * * * *' },
  });
  await original.process.seen(/Took a backup/);
  await send(original, 0, EARLY);
  const until = new Date().toISOString();
  await sleep(5);
  await send(original, EARLY, EARLY + 50);
  const sentAt = new Date().toISOString();
  const newest = async () => (await list()).at(-1)?.time ?? '';
  await expect.poll(async () => (await newest()) > sentAt, { timeout: 60_000 }).toBe(true);
  await original.process.stop();
  const backups = await list();
  const added = backups.reduce((sum, { addedBytes }) => sum + addedBytes, 0);
  expect(added).toBe(backups.at(-1)?.logBytes);

  const restoreInto = (name: string) => {
    const store = { ...SIZES, storePathRootDir: join(scratch.path, name, 'store') };
    const file = optionFile(join(scratch.path, `${name}.conf`), store);
    return ['restore', '-c', file, '--group', 'broker-a', '--until', until];
  };
  expect(await run(restoreInto('copy'), 0, byAgent)).toContain(
    `messages of broker-a until ${until}`,
  );
  await using copy = await startBroker({
    address: '127.0.183.2:10911',
    folder: join(scratch.path, 'copy'),
    options: { ...SIZES, brokerName: 'another' },
  });
  await send(copy, 5000, 5001);
  const expected = [...Array(EARLY).keys(), 5000].map((number) => `message ${number}`);
  expect(await served(copy, 'message 5000')).toEqual(expected);

  const check = async (keys: Readonly<Record<string, string>>, code = 0) => {
    const options = { ...SIZES, ...backedUp, ...keys, brokerName: 'broker-a' };
    const file = optionFile(join(scratch.path, 'check.conf'), options);
    await using running = gantry(['backups', 'check', '-c', file, '--scratch', scratch.path]);
    return await running.done(code);
  };
  const ofAgent = { backupPodIdentityEndpoint: agent.url, backupTokenPath: token };
  for (const keys of [ofRole, ofAgent]) expect(await check(keys)).toContain('is whole');

  const [first] = (await s3.client.listObjects('/', 'mq/one/DefaultCluster/log/')) ?? [];
  await s3.client.putObject(first?.Key ?? '', 'damaged');
  expect(await run(restoreInto('damaged'), 1, byRole)).toContain(
    'is damaged: its checksum does not match',
  );

  expect(await check({ backupCredentialsPath: s3.credentialsPath }, 9)).toContain('is damaged');

  const wrong = join(scratch.path, 'wrong');
  mkdirSync(wrong);
  writeFileSync(join(wrong, 'AWS_ACCESS_KEY_ID'), KEYS.AWS_ACCESS_KEY_ID);
  writeFileSync(join(wrong, 'AWS_SECRET_ACCESS_KEY'), 'mistyped');
  expect(await check({ backupCredentialsPath: wrong }, 1)).toContain('Cannot check');
  const refusal = await run(['list'], 1, ['--credentials', wrong]);
  expect(refusal).toContain('403 SignatureDoesNotMatch; check the access key and its secret');
  expect(`${refusal}${original.process.output}`).not.toMatch(/of-the-tests|eyJ/);
});
