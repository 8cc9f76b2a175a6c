import { expect, test, vi } from 'vitest';
import { parseOffsetMessageId } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import * as admin from '../mod.ts';

test('the preview of a check holds the open half messages, and refuses one that has ended', () =>
  withAdminWorld(1, async (it) => {
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    await it.createTopic('payments');
    const first = parseOffsetMessageId(await it.begin('payments', 'one'));
    await it.begin('payments', 'two');
    await it.commit('one', first.logOffset, 0);
    await sleep(it.runtime.clock, 100);
    const all = await admin.previewTransactionCheck(connection, { state: 'open', ids: 'all' });
    expect(all.messages).toMatchObject([{ messageId: 'two', topic: 'payments', checks: 0 }]);
    const ended = admin.previewTransactionCheck(connection, { state: 'open', ids: ['one'] });
    await expect(ended).rejects.toMatchObject({ code: 'TransactionNotOpen' });
  }));

test('a half message that is stored again after its end is open', () =>
  withAdminWorld(1, async (it) => {
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    await it.createTopic('payments');
    // An older open transaction keeps the ended one in the part that is read.
    await it.begin('payments', 'older');
    await it.commit(
      'again',
      parseOffsetMessageId(await it.begin('payments', 'again')).logOffset,
      1,
    );
    await it.begin('payments', 'again');
    await sleep(it.runtime.clock, 100);
    expect(await admin.countTransactions(connection)).toMatchObject([{ open: 2 }, { open: 0 }]);
    // RocketMQ does not count, so its half messages are read.
    vi.spyOn(connection.direct, 'runtimeInfo').mockResolvedValue(new Map());
    expect(await admin.countTransactions(connection)).toMatchObject([{ open: 2 }, { open: 0 }]);
  }));
