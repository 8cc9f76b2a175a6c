import { expect, test } from 'vitest';
import { responseCodes } from '../../../../protocol/mod.ts';
import { withClosedCluster } from '../../../../test/fakes/closed-cluster.ts';
import { Application, BROKER_SETTINGS } from '../../../../test/teams/team.ts';

const OWN = '%LMQ%ns%GID@@@02:00.7';
const SIMILAR = [
  '%LMQ%ns%GID',
  '%LMQ%ns%GID@@@02',
  '%LMQ%ns%GID@@@02:00x7',
  `${OWN}@a`,
  `${OWN}:1`,
];
const READS = [
  'PULL_MESSAGE',
  'UPDATE_CONSUMER_OFFSET',
  'QUERY_CONSUMER_OFFSET',
  'GET_CONSUME_STATS',
] as const;

test('the rules for a device and for its namespace cover no other device', () =>
  withClosedCluster({ brokers: BROKER_SETTINGS }, async (cluster) => {
    const rules = [OWN, 'ns%*'].flatMap((name) => [
      `Allow All Topic:${name}`,
      `Allow All Group:${name}`,
    ]);
    const device = new Application(cluster, await cluster.addUser('van', ...rules), 'light');
    Object.assign(device.own, { topic: 'ns%fleet', queue: OWN });
    await device.require('UPDATE_AND_CREATE_TOPIC');
    for (const name of [OWN, ...SIMILAR]) {
      const code = name === OWN ? responseCodes.SUCCESS : responseCodes.NO_PERMISSION;
      device.own.queue = name;
      expect(await device.ask('SEND_MESSAGE_V2'), name).toMatchObject({ code });
      for (const request of READS) {
        for (const field of ['topic', 'consumerGroup']) {
          const header = { topic: OWN, consumerGroup: OWN, [field]: name };
          expect(await device.ask(request, { header }), `${request} ${name}`).toMatchObject({
            code,
          });
        }
      }
    }
  }));
