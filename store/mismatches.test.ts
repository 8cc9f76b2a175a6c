import { expect, test } from 'vitest';
import { DrivenStore, FOLDER } from '../test/stores/driven-store.ts';

const AS_ROCKETMQ_LEAVES_IT = Buffer.alloc(4096);

/** Its log is on a disk that is not mounted. */
async function storeWithoutLog(): Promise<DrivenStore> {
  const driven = new DrivenStore();
  await driven.open();
  driven.put();
  await driven.close();
  driven.write('checkpoint', AS_ROCKETMQ_LEAVES_IT);
  driven.runtime.disk.rename(`${FOLDER}/commitlog`, `${FOLDER}/elsewhere`);
  return driven;
}

test('a store of RocketMQ without its log is refused and not changed, until the log is back', async () => {
  const driven = await storeWithoutLog();
  const before = driven.files('.');
  await expect(driven.open()).rejects.toMatchObject({
    code: 'Unreadable',
    message: expect.stringContaining(`it has queues, but no log in ${FOLDER}/commitlog`),
  });
  expect(driven.files('.')).toEqual(before);
  driven.runtime.disk.rename(`${FOLDER}/elsewhere`, `${FOLDER}/commitlog`);
  expect((await driven.open()).appendedEnd).toBeGreaterThan(0);
});

test('without its checkpoint, such a store opens empty, as the error says', async () => {
  const driven = await storeWithoutLog();
  await driven.remove('checkpoint');
  expect((await driven.open()).appendedEnd).toBe(0);
});
