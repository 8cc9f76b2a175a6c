/**
 * A client of the topic `ledger` that runs where it can resolve the cluster's names. Its folder has
 * its options in `options.json`, and gets one line for each message.
 *
 *     send FOLDER   sends until SIGTERM; `acknowledged` gets the ids
 *     read FOLDER   reads from the beginning until nothing comes; `stored` gets ids and store times
 */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type ClientOptions, Consumer, Producer } from '../../../client/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';

const BODY_BYTES = 2048;
const SENDERS = 4;
const QUIET_MS = 6000;

const [, , task, folder = ''] = process.argv;
const given = JSON.parse(readFileSync(join(folder, 'options.json'), 'utf8')) as ClientOptions;
const options = { ...given, routePollMs: 1000, host: '127.0.0.1' };

async function send(): Promise<void> {
  const state = { isOver: false };
  process.once('SIGTERM', () => void (state.isOver = true));
  await using producer = Producer.start(nodeRuntime(), { ...options, group: 'senders' });
  const run = async (sender: number): Promise<void> => {
    for (let count = 0; !state.isOver; count++) {
      const id = `${sender}-${count}`;
      const sent = producer.send({ topic: 'ledger', body: id.padEnd(BODY_BYTES) });
      const { status } = await sent.catch(() => ({ status: 'refused' }));
      if (status === 'SEND_OK') appendFileSync(join(folder, 'acknowledged'), `${id}\n`);
      await sleep(10);
    }
  };
  await Promise.all(Array.from({ length: SENDERS }, (_, sender) => run(sender)));
}

async function read(): Promise<void> {
  const lines: string[] = [];
  await using _consumer = await Consumer.start(nodeRuntime(), {
    ...options,
    group: `reader-${process.pid}`,
    subscriptions: { ledger: '*' },
    startFrom: 'first',
    onMessage: ({ body, storeTimestamp }) => {
      lines.push(`${body.toString().trim()} ${storeTimestamp}\n`);
    },
  });
  for (let count = 0; count === 0 || count < lines.length; await sleep(QUIET_MS)) {
    count = lines.length;
  }
  writeFileSync(join(folder, 'stored'), lines.join(''));
}

await (task === 'send' ? send() : read());
