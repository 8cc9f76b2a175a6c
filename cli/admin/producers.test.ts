import { expect, test } from 'vitest';
import { TransactionProducer } from '../../client/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import { listProducers } from './producers.ts';

test('a producer is listed once, and for a topic only if it has sent to it', () =>
  withAdminWorld(1, async (it) => {
    const { clock } = it.runtime;
    for (const topic of ['T', 'U']) await it.createTopic(topic);
    await using producer = await TransactionProducer.start(it.runtime, {
      nameServers: NAME_SERVER,
      group: 'payers',
      topics: ['T', 'U'],
      checker: () => 'unknown',
    });
    await producer.send({ topic: 'T', body: 'a' }, () => 'commit');
    const lastSeenTimestamp = expect.closeTo(clock.wallMs(), -3);
    await it.send('U', ['b']);
    await sleep(clock, 5000);
    const list = (topic?: string) => it.json((to) => listProducers(to, { topic }));
    const producers = [
      { group: 'payers', brokerNames: ['broker-a', 'broker-b'], lastSeenTimestamp },
    ];
    expect(await list()).toMatchObject({ producers, senders: [], gaps: [] });
    expect(await list('T')).toMatchObject({ producers: [{ group: 'payers' }], senders: [{}] });
    expect(await list('U')).toMatchObject({ producers: [], senders: [{}] });
    const terminal = it.terminal();
    await listProducers(terminal, { topic: 'T' });
    expect(terminal.printed.join('\n')).toMatch(/^GROUP .*\npayers .*\n\nSENT FROM/);
    await expect(list('V')).rejects.toThrow('"V"');
  }));
