import { expect, test } from 'vitest';
import { sleep } from '../../runtime/mod.ts';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import * as admin from '../mod.ts';

test('the preview of a recall names the message, which waits until the recall is applied', () =>
  withAdminWorld(1, async (it) => {
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    const waiting = async (): Promise<string[]> => {
      await sleep(it.runtime.clock, 100);
      const { messages } = await admin.listDelayed(connection, { count: 10 });
      return messages.map(({ messageId }) => messageId);
    };
    await it.createTopic('T');
    const changed = admin.changeBrokerSettings(connection, { recallMessageEnable: 'true' }, {});
    for await (const { changes } of changed) expect(changes).toMatchObject([{ value: 'true' }]);
    await it.sendLater('T', 'kept', 7200);
    const preview = admin.previewRecall(await it.sendLater('T', 'recalled', 3600));
    expect(preview).toMatchObject({ topic: 'T', brokerName: 'broker-a', messageId: 'recalled' });
    expect(await waiting()).toEqual(['recalled', 'kept']);
    await admin.applyRecall(connection, preview);
    expect(await waiting()).toEqual(['kept']);
  }));
