/** What a server does for fair shares while two tenants are active. */
import { expect, test } from 'vitest';
import { SigningKey } from '../../protocol/mod.ts';
import { FairShares, type Runtime, sleep } from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { listen, moment, Peer } from './fixtures/peer.ts';
import { SIGNED_CODE, signedFrame } from './fixtures/signed-frame.ts';
import type { FastHandler } from './server.ts';
import { SIGNED_PART_BYTES } from './signatures/large-frames.ts';

const KEY = new SigningKey('secret');
const KNOWN_CODE = 105;

async function setUp(runtime: Runtime) {
  const shares = new FairShares({ clock: runtime.clock, percent: () => 75, delayFactor: () => 0 });
  const accountOf = (name = 'loud') => shares.activate({ name, weight: 1 });
  accountOf('quiet');
  /** For each signed request, whether it was verified before its access check. */
  const verified: boolean[] = [];
  await listen(runtime, {
    shares,
    handlers: { GET_ROUTEINFO_BY_TOPIC: () => ({}) },
    access({ fields }, connection) {
      connection.account = accountOf(fields['topic']);
      connection.signingKey = KEY;
      return undefined;
    },
    fast: new Map<number, FastHandler>([[SIGNED_CODE, () => true]]),
    fastAccess: (_scan, _buffer, _connection, key) => verified.push(key === KEY) > 0,
  });
  const connect = async (topic: string): Promise<Peer> => {
    const peer = await Peer.connect(runtime);
    peer.ask(KNOWN_CODE, { topic });
    return peer;
  };
  return { connect, verified };
}

test('a large frame is verified in parts, of which each counts, and only for that frame', () =>
  simulated(1, async (runtime) => {
    const { connect, verified } = await setUp(runtime);
    const peer = await connect('loud');
    const bytes = 2 * SIGNED_PART_BYTES + 1;
    const right = signedFrame('secret', bytes);
    const places = [1, 2, SIGNED_PART_BYTES + 2, bytes].map((back) => right.length - back);
    const changed = [...places, right.indexOf('shop')].map((at) =>
      Buffer.from(right).fill('y', at, at + 1),
    );
    const others = [...changed, signedFrame('wrong', bytes), signedFrame('wrong')];
    peer.write(Buffer.concat(others.flatMap((other) => [right, other])));
    await sleep(runtime.clock, 1000);
    expect(verified).toEqual(others.flatMap(() => [true, false]));
  }));

test('the first answers wait only for the tenant that opens many connections', () =>
  simulated(1, async (runtime) => {
    const { connect } = await setUp(runtime);
    const loud = await Promise.all(Array.from({ length: 200 }, () => connect('loud')));
    const countWaiting = () => loud.filter(({ received }) => received.length === 0).length;
    const quiet = await connect('quiet');
    await moment(runtime);
    expect([quiet.received.length, countWaiting() > 50]).toEqual([1, true]);
    await sleep(runtime.clock, 300);
    expect(countWaiting()).toBe(0);
  }));
