/** RocketMQ's set-up for proxies, an open master with an initial user, and its slave leave 0.3.0. */
import { expect, test } from 'vitest';
import type { BrokerPlace } from '../processes/broker-process.ts';
import { checkOutEarlierRelease } from '../processes/earlier-release.ts';
import {
  gantry,
  runBroker,
  startBroker,
  startNameServer,
  startProxy,
} from '../processes/gantry.ts';
import { sendFields } from '../processes/message-fields.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';

const NAME_SERVER = '127.0.214.9:9876';
const [MASTER, SLAVE] = ['127.0.214.1:10911', '127.0.214.2:10911'];
const PROXY = '127.0.214.3';
const INITIAL = { initAuthenticationUser: '{"username":"admin","password":"of-the-admin"}' };
const SERVERS = {
  innerClientAuthenticationCredentials: '{"accessKey":"servers","secretKey":"of-servers"}',
};
const REMEDY = 'innerClientAuthenticationCredentials';
const WITHIN = { timeout: 60_000, interval: 500 };
const GET_BROKER_CLUSTER_INFO = 106;
const SEND = { code: 310, fields: sendFields('Orders', 0, 1), body: Buffer.from('one') };

test('the check blocks the upgrade until the replica can copy, and then the upgrade works', async () => {
  using scratch = new Scratch();
  const checkout = checkOutEarlierRelease(scratch.path);
  await using _names = await startNameServer(NAME_SERVER, `${scratch.path}/names`);
  const place = (address: string, users: BrokerPlace['options']) => ({
    address,
    folder: `${scratch.path}/${address.split(':')[0]}`,
    nameServer: NAME_SERVER,
    options: {
      mappedFileSizeCommitLog: 8_388_608,
      // The disk of the machine must not decide the check.
      diskSpaceCleanForciblyRatio: 99,
      diskSpaceWarningLevelRatio: 99,
      ...(address === MASTER
        ? { brokerRole: 'SYNC_MASTER' }
        : { brokerRole: 'SLAVE', brokerId: 1 }),
      ...users,
    },
  });
  const files = [MASTER, SLAVE].flatMap((one) => ['-c', `${place(one, {}).folder}/broker.conf`]);
  const findBlocks = async (...flags: string[]) => {
    await using check = gantry(['migrate', 'check', ...flags, '-o', 'json']);
    await check.exited;
    expect(check.output).not.toContain('of-the-admin');
    return check.output.includes('"isBlocked"') ? check.output.includes(REMEDY) : check.output;
  };
  const isCopied = async () => {
    using wire = await Wire.connect(MASTER);
    return (await wire.call(SEND)).code === 0;
  };
  const expectVerdict = async (isBlocked: boolean) => {
    using names = await Wire.connect(NAME_SERVER);
    const brokers = async () => String((await names.call({ code: GET_BROKER_CLUSTER_INFO })).body);
    for (const address of [MASTER, SLAVE]) await expect.poll(brokers, WITHIN).toContain(address);
    expect(await findBlocks('-n', NAME_SERVER)).toBe(isBlocked);
    expect(await findBlocks(...files)).toBe(isBlocked);
  };

  {
    await using _master = await startBroker({ ...place(MASTER, INITIAL), checkout });
    for (const users of [{}, INITIAL]) {
      await using _slave = await startBroker({ ...place(SLAVE, users), checkout });
      await expectVerdict(true);
    }
    await using upgraded = runBroker(place(SLAVE, INITIAL));
    await upgraded.seen(/only brokers may copy it/);
  }

  const mended = { ...INITIAL, ...SERVERS };
  await using oldMaster = await startBroker({ ...place(MASTER, mended), checkout });
  await using oldSlave = await startBroker({ ...place(SLAVE, mended), checkout });
  await expectVerdict(false);
  await oldSlave.process.stop();
  await using _slave = await startBroker(place(SLAVE, mended));
  await oldMaster.process.stop();
  await using _master = await startBroker(place(MASTER, mended));
  await expect.poll(isCopied, WITHIN).toBe(true);

  // A proxy that has missed its file does not open these brokers.
  await using proxy = await startProxy({
    address: `${PROXY}:8081`,
    folder: `${scratch.path}/proxy`,
    nameServers: NAME_SERVER,
    options: { managementAddress: PROXY },
  });
  using stranger = await Wire.connect(`${PROXY}:8080`);
  const remarkOfSend = async () => (await stranger.call(SEND)).remark;
  await expect.poll(remarkOfSend, WITHIN).toContain('the brokers have users');
  await proxy.seen(/Refuses all clients of a broker that has users/);
}, 240_000);
