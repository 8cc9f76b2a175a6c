/** A new ordered topic gives each key to one broker group, whatever its groups can hear at that time. */
import { expect, test } from 'vitest';
import { RemotingClient } from '../../network/remoting/mod.ts';
import { brokerRequests, KEY_HASH_FIELD } from '../../protocol/mod.ts';
import { type FaultName, faults } from '../cluster/faults.ts';
import { sendHeader } from '../fakes/broker-world.ts';
import { Prng } from '../simulation/core/prng.ts';
import { MEETING_MS, OneCluster } from './world.ts';

const CUTS: FaultName[] = [
  'master cut off from the other servers',
  'no server hears the master',
  'master hears no server',
  'name server cut off from a broker group',
];
/** After the longer time, the name servers have dropped a group that they do not hear. */
const AGES_MS = [0, 130_000];
const GROUPS = [{ name: 'a' }, { name: 'b' }] as const;
const TOPIC = { topic: 'orders', readQueues: 2, writeQueues: 2, perm: 6, order: false };

test.each(CUTS.flatMap((cut) => AGES_MS.map((ageMs) => [cut, ageMs] as const)))(
  '%s for %i ms: no key is taken by two groups, and each by one in the end',
  (cut, ageMs) =>
    OneCluster.run('ab', async (it) => {
      const { cluster, connection } = it;
      await using remoting = new RemotingClient(it.access.runtime);
      const addresses = GROUPS.map(({ name }) => it.addressOf(name));
      const countTakers = async (keyHash: number): Promise<number> => {
        const sends = addresses.map((address) =>
          remoting.request(address, brokerRequests.SEND_MESSAGE, {
            header: sendHeader({ topic: TOPIC.topic }),
            fields: { [KEY_HASH_FIELD]: String(keyHash) },
            body: Buffer.from('x'),
          }),
        );
        const results = await Promise.allSettled(sends);
        return results.filter(({ status }) => status === 'fulfilled').length;
      };
      const countAll = () => Promise.all(Array.from({ length: 8 }, (_, at) => countTakers(at)));
      await it.sleep(MEETING_MS);
      await faults[cut].strike({ cluster, prng: new Prng(1), group: GROUPS[0], primary: 'east' });
      await it.sleep(ageMs);
      const topic = { ...TOPIC, attributes: { 'message.type': 'FIFO' } };
      await Promise.allSettled(addresses.map((one) => connection.direct.putTopic(one, topic)));
      for (let round = 0; round < 8; round++) {
        expect(Math.max(...(await countAll()))).toBeLessThan(2);
        await it.sleep(2000);
      }
      await cluster.heal();
      await it.sleep(70_000);
      expect(new Set(await countAll())).toEqual(new Set([1]));
    }),
);
