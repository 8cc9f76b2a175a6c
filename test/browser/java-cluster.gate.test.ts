/** The dashboard beside Apache RocketMQ's own name server and broker. */
import { expect, test } from 'vitest';
import { plantGroups } from '../java/verdicts/plant.ts';
import { Api, startDashboard } from '../processes/dashboard.ts';
import { startJavaBroker, startJavaNameServer } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';
import { launchChromium, Viewer } from './viewer.ts';

const [nameServer, BROKER, address] = ['127.0.155.1:9876', '127.0.155.2:10911', '127.0.155.3:8082'];

test('it shows and changes a Java cluster, and says what it cannot know there', async () => {
  using scratch = new Scratch();
  const folder = scratch.path;
  await using _names = await startJavaNameServer(nameServer, `${folder}/names`);
  await using _broker = await startJavaBroker({
    address: BROKER,
    folder: `${folder}/broker`,
    nameServer,
  });
  await using _planted = await plantGroups({
    nameServer,
    folder,
    groups: ['addresses', 'archive', 'audit'],
  });
  await using _dashboard = await startDashboard({ address, folder, nameServer });
  await using browser = await launchChromium();
  await using viewer = await Viewer.at(browser, `http://${address}/`);
  const views = {
    '/': /Group audit is disabled/,
    '/brokers': /Apache RocketMQ.*Master/s,
    '/topics': /archive-events.*A dash means that the figure is not known/s,
    '/groups': /archive\s+archive-events\s+\S+\s+40/,
    '/groups/archive': /No consumer is connected/,
    '/groups/addresses?tab=members': /worker-1.*JAVA.*addresses-events: A/s,
    '/topics/archive-events?text=order-2-7': /order-2-7.*1 shown, 40 read/s,
    '/messages?text=order-2-7&topic=archive-events': /Topics searched: 1 of 1/,
    '/messages/archive-events/broker-a/2/7':
      /Stored in its topic.*archive\s+Waiting.*"order": "order-2-/s,
    '/producers': /Producers/,
    '/waiting': /No message waits for its time.*No such transaction/s,
    '/settings?search=brokerName': /brokerName\s+broker-a/,
  };
  for (const [view, wanted] of Object.entries(views)) {
    await viewer.open(view);
    await expect.poll(() => viewer.text(), { message: view }).toMatch(wanted);
    expect(await viewer.page.getByRole('alert').allInnerTexts(), view).toEqual([]);
  }
  const api = new Api(address);
  await api.act('send-message', { topic: 'archive-events', body: 'by hand' });
  const { job } = await api.act('reset-offsets', {
    group: 'archive',
    topic: 'archive-events',
    to: 'last',
  });
  expect((await api.call('/groups/archive')).lag).toBe(0);
  await api.act('restore-offsets', job.undo);
  expect((await api.call('/groups/archive')).lag).toBe(41);
  expect(viewer.faults).toEqual([]);
});
