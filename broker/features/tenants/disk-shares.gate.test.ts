import { expect, test } from 'vitest';
import { isAtLeast } from '../../../test/levels/level.ts';
import { REFUSAL, WAYS, World } from '../../../test/teams/small-disks.ts';

const group = `alpha-${'n'.repeat(100)}`;
const CHANGES: typeof WAYS = {
  commits: ({ greedy }, n) =>
    greedy.require('UPDATE_CONSUMER_OFFSET', { group, header: { commitOffset: n % 2 } }),
  pops: ({ greedy }) =>
    greedy.require('POP_MESSAGE', {
      group,
      header: { order: true, invisibleTime: 0, maxMsgNums: 1 },
    }),
  settings: ({ greedy }, n) => greedy.setTopic(group, 1 + (n % 2)),
};

test.each(Object.entries(CHANGES).slice(isAtLeast('release') ? 0 : -1))(
  'a share binds only the sender, and slows endless %s without stopping consumers',
  (_, change) =>
    World.run(['recallMessageEnable=true'], async (world) => {
      const { cluster, greedy, quiet } = world;
      const { fields } = await greedy.send({ properties: { TIMER_DELAY_MS: 60_000 } });
      await greedy.require('RECALL_MESSAGE', { header: { recallHandle: fields['recallHandle'] } });
      for (const way of Object.values(WAYS)) await way(world, 0);
      // Each kind alone would use up the minimum of the quiet tenant.
      for (let n = 0; n < 9; n++) {
        for (const name of ['granted', 'forged']) await WAYS[name]?.(world, n);
      }
      await world.fillWithoutTenant(0.83, 'alpha');
      await greedy.require('HEART_BEAT', { group });
      await cluster.sleep(3000);
      await expect(greedy.send({ topic: 'beta-granted' })).rejects.toThrow(REFUSAL);
      await quiet.send();

      const timeOfCommits = async (): Promise<number> => {
        const startMs = cluster.simulation.nowMs;
        await Promise.all(
          Array.from({ length: 50 }, () => greedy.require('UPDATE_CONSUMER_OFFSET')),
        );
        return cluster.simulation.nowMs - startMs;
      };
      expect(await timeOfCommits()).toBeLessThan(400);
      for (let n = 0; n < (isAtLeast('release') ? 800 : 400); n++) await change(world, n);
      await cluster.sleep(2000);
      expect(await timeOfCommits()).toBeGreaterThan(400);
      expect((await world.pop('alpha-last')).remark).toBe('FOUND');
      await greedy.require('PULL_MESSAGE', { header: { sysFlag: 5, commitOffset: 1 } });
      await greedy.require('LOCK_BATCH_MQ');
      await greedy.require('DELETE_TOPIC_IN_BROKER');
    }),
);
