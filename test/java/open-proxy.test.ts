/** Our proxy, with settings that do not name authentication, in front of RocketMQ's broker. */
import { expect, test } from 'vitest';
import { startNameServer, startProxy } from '../processes/gantry.ts';
import { startJavaBroker } from '../processes/java.ts';
import { sendFields } from '../processes/message-fields.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';

const [BROKER, PROXY, NAME_SERVER] = ['127.0.216.1:10911', '127.0.216.2', '127.0.216.9:9876'];
const SEND = { code: 310, fields: sendFields('Orders', 0, 1), body: Buffer.from('one') };
const WITH_USER = {
  authenticationMetadataProvider:
    'org.apache.rocketmq.auth.authentication.provider.LocalAuthenticationMetadataProvider',
  initAuthenticationUser: '{"username":"admin","password":"of-the-admin"}',
};

test.each([
  ['serves a broker without users', {}, /^0 /],
  ['refuses a broker with a user', WITH_USER, /^16 .*the brokers have users/],
])(
  'it %s',
  async (_, users, expected) => {
    using scratch = new Scratch();
    await using _names = await startNameServer(NAME_SERVER, `${scratch.path}/names`);
    await using _broker = await startJavaBroker({
      address: BROKER,
      folder: `${scratch.path}/broker`,
      nameServer: NAME_SERVER,
      options: { brokerName: 'broker-a', autoCreateTopicEnable: true, ...users },
    });
    await using _proxy = await startProxy({
      address: `${PROXY}:8081`,
      folder: `${scratch.path}/proxy`,
      nameServers: NAME_SERVER,
      options: { managementAddress: PROXY },
    });
    using client = await Wire.connect(`${PROXY}:8080`);
    const send = () => client.call(SEND).then(({ code, remark }) => `${code} ${remark}`);
    await expect.poll(send, { timeout: 60_000, interval: 1000 }).toMatch(expected);
  },
  300_000,
);
