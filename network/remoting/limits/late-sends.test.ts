import { expect, test } from 'vitest';
import {
  brokerRequests,
  encodeCommand,
  fateOfAnswer,
  ONEWAY_FLAG,
  responseCodes,
} from '../../../protocol/mod.ts';
import { type Clock, Overload, sleep } from '../../../runtime/mod.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { toCommand } from '../command-to-send.ts';
import { listen, Peer } from '../fixtures/peer.ts';

const { SEND_MESSAGE_V2, CONSUMER_SEND_MSG_BACK } = brokerRequests;
const OPAQUES = [0, 7, 1234, 2 ** 31 - 1, -1, -(2 ** 31)];

test.each(['JSON', 'ROCKETMQ'] as const)(
  'sends that have waited too long are refused as not stored, and all other requests are served (%s)',
  (serialization) =>
    simulated(1, async (runtime) => {
      let [workMs, served, counted] = [0, 0, 0];
      const clock: Clock = {
        monotonicMs: () => runtime.clock.monotonicMs() + workMs,
        wallMs: () => runtime.clock.wallMs(),
        after: (ms, run) => runtime.clock.after(ms, run),
        every: (ms, run) => runtime.clock.every(ms, run),
        endOfTurn: (run) => runtime.clock.endOfTurn(run),
      };
      const serve = (): boolean => {
        workMs += 5;
        served++;
        return true;
      };
      const fast = new Map(
        [SEND_MESSAGE_V2, CONSUMER_SEND_MSG_BACK].map(({ code }) => [code, serve]),
      );
      const overload = new Overload(clock, (count) => (counted += count));
      const server = await listen({ ...runtime, clock }, { fast, overload });
      const peer = await Peer.connect(runtime);
      const frameOf = (code: number, opaque: number, flag = 0) =>
        encodeCommand(toCommand({ code }, opaque, flag, serialization));
      peer.write(frameOf(SEND_MESSAGE_V2.code, 1));
      await sleep(runtime.clock, 100);
      // One read that takes the server three seconds, and then the requests in question.
      [...server.connections][0]?.events.onData(
        Buffer.concat([
          ...Array.from({ length: 600 }, () => frameOf(SEND_MESSAGE_V2.code, 1, ONEWAY_FLAG)),
          ...OPAQUES.map((opaque) => frameOf(SEND_MESSAGE_V2.code, opaque)),
          frameOf(CONSUMER_SEND_MSG_BACK.code, 1),
        ]),
      );
      await sleep(runtime.clock, 100);
      peer.write(frameOf(SEND_MESSAGE_V2.code, 1));
      await sleep(runtime.clock, 100);
      expect(peer.received.map((one) => [one.opaque, one.code, one.serialization])).toEqual(
        OPAQUES.map((opaque) => [opaque, responseCodes.SYSTEM_BUSY, serialization]),
      );
      expect(new Set(peer.received.map(fateOfAnswer))).toEqual(new Set(['notStored']));
      expect([served, counted]).toEqual([603, OPAQUES.length]);
    }),
);
