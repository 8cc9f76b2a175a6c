import { expect, test } from 'vitest';
import {
  formatProperties,
  METADATA_JOURNAL_TOPIC,
  SCHEDULE_TOPIC,
  TIMER_TOPIC,
} from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { Append, Appended } from '../../store/mod.ts';
import { STORE, sendHeader, withBroker } from '../../test/fakes/broker-world.ts';

const NAMES = ['a\0b', '../../out', '..', '.', '', 'a/b', METADATA_JOURNAL_TOPIC, 'orders'];
const QUEUE_IDS = ['0', '-1', '0.5', '4294967296', 'Infinity'];

test.each([TIMER_TOPIC, SCHEDULE_TOPIC])(
  'no client writes to %s, and no record there leads out of the queues',
  (topic) =>
    withBroker([], async ({ ask, broker: { store }, restart, runtime: { clock, disk } }) => {
      const body = Buffer.from('m');
      expect(await ask('SEND_MESSAGE', sendHeader({ topic }), body)).toMatchObject({ code: 16 });
      for (const REAL_TOPIC of NAMES) {
        for (const REAL_QID of QUEUE_IDS) {
          const all = { REAL_TOPIC, REAL_QID, DELAY: '1', TIMER_OUT_MS: String(clock.wallMs()) };
          const properties = Buffer.from(formatProperties(new Map(Object.entries(all))));
          const message = {
            topic: store.topic(topic),
            body,
            bodyEnd: 1,
            properties,
            propertiesEnd: properties.length,
          };
          store.append(Object.assign(new Append(), message), new Appended());
        }
      }
      store.commit();
      await sleep(clock, 5000);
      await restart();
      const folders = (path: string) =>
        disk.list(`${STORE}/consumequeue${path}`).map(({ name }) => name);
      expect(
        folders('')
          .filter((name) => !name.startsWith('invalid='))
          .sort(),
      ).toEqual([topic, 'orders'].sort());
      expect(folders('/orders')).toEqual(['0']);
      expect(await ask('SEND_MESSAGE', sendHeader(), body)).toMatchObject({ code: 0 });
    }),
);
