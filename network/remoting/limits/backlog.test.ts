import { expect, test } from 'vitest';
import { encodeCommand, nameServerRequests } from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { toCommand } from '../command-to-send.ts';
import { listen, moment, Peer } from '../fixtures/peer.ts';

const { code } = nameServerRequests.GET_BROKER_CLUSTER_INFO;

test('a backlog holds larger requests back, and then their sizes take turns', () =>
  simulated(1, async (runtime) => {
    const served: number[] = [];
    let room = 0;
    await listen(runtime, {
      hasBacklog: () => served.length >= room,
      handlers: {
        GET_BROKER_CLUSTER_INFO: ({ body }) => {
          served.push(body.length);
          return {};
        },
      },
    });
    const peers: Peer[] = [];
    for (const bytes of [1_000_000, 1_000_001, 1_000_002, 10_000, 100]) {
      const peer = await Peer.connect(runtime);
      peer.write(encodeCommand(toCommand({ code, body: Buffer.alloc(bytes) }, 1, 0)));
      peers.push(peer);
      await moment(runtime);
    }
    await sleep(runtime.clock, 5000);
    expect(served).toEqual([100]);

    room = 3;
    await sleep(runtime.clock, 200);
    expect(served).toEqual([100, 1_000_000, 10_000]);

    room = 10;
    await sleep(runtime.clock, 200);
    expect(peers.map(({ received }) => received.map((one) => one.code))).toEqual(
      peers.map(() => [0]),
    );
  }));
