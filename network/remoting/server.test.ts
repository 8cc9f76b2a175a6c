import { describe, expect, test } from 'vitest';
import { encodeCommand, Failure, isOneway, nameServerRequests } from '../../protocol/mod.ts';
import {
  AssertionError,
  changeState,
  DiskError,
  FatalError,
  InternalErrors,
  sleep,
} from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { INTERNAL_ERROR } from './answer.ts';
import { toCommand } from './command-to-send.ts';
import { dispatcher, NO_ANSWER } from './dispatcher.ts';
import { listen, moment, Peer } from './fixtures/peer.ts';
import type { ServerConnection } from './server-connection.ts';

const { GET_KV_CONFIG, GET_BROKER_CLUSTER_INFO } = nameServerRequests;

describe('RemotingServer', () => {
  test('answers with the id and in the serialization of the request', () =>
    simulated(1, async (runtime) => {
      await listen(runtime, {
        handlers: { GET_KV_CONFIG: ({ header }) => ({ header: { value: `${header.key}!` } }) },
      });
      const peer = await Peer.connect(runtime);
      const fields = { namespace: 'n', key: 'k' };
      for (const serialization of ['JSON', 'ROCKETMQ'] as const) {
        const request = toCommand({ code: GET_KV_CONFIG.code, fields, serialization }, -5, 0);
        peer.write(encodeCommand(request));
      }
      await moment(runtime);
      expect(peer.received).toMatchObject([
        {
          code: 0,
          opaque: -5,
          flag: 1,
          version: 479,
          serialization: 'JSON',
          fields: { value: 'k!' },
        },
        { code: 0, opaque: -5, flag: 1, serialization: 'ROCKETMQ', fields: { value: 'k!' } },
      ]);
    }));

  test('says what is wrong in the code and remark that clients know', () =>
    simulated(2, async (runtime) => {
      await listen(runtime, {
        handlers: {
          GET_KV_CONFIG: () => {
            throw new Failure('TopicNotFound', 'no such topic');
          },
          GET_BROKER_CLUSTER_INFO: async () => {
            await sleep(runtime.clock, 5);
            throw new DiskError('NoSpace', 'Cannot write it: the disk is full');
          },
        },
      });
      const peer = await Peer.connect(runtime);
      peer.ask(31_000, {}, 1);
      peer.ask(GET_KV_CONFIG.code, { namespace: 'n', key: 'k' }, 2);
      peer.ask(GET_KV_CONFIG.code, { namespace: 'n' }, 3);
      peer.ask(GET_BROKER_CLUSTER_INFO.code, {}, 4);
      await moment(runtime);
      const answers = new Map(
        peer.received.map(({ opaque, code, remark }) => [opaque, { code, remark }]),
      );
      expect(answers.get(1)).toEqual({ code: 3, remark: ' request type 31000 not supported' });
      expect(answers.get(2)).toEqual({ code: 17, remark: 'no such topic' });
      expect(answers.get(3)).toMatchObject({ code: 1, remark: expect.stringContaining('"key"') });
      expect(answers.get(4)).toEqual({ code: 1, remark: 'Cannot write it: the disk is full' });
    }));

  test('never answers a oneway request, nor one whose handler says so', () =>
    simulated(3, async (runtime) => {
      const done: string[] = [];
      await listen(runtime, {
        handlers: { GET_BROKER_CLUSTER_INFO: () => NO_ANSWER },
        hooks: {
          onDone: (name, code, _ms, command) => {
            done.push(`${name} ${code} ${isOneway(command)}`);
          },
        },
      });
      const peer = await Peer.connect(runtime);
      peer.ask(31_000, {}, 1, 2);
      peer.ask(GET_BROKER_CLUSTER_INFO.code);
      await moment(runtime);
      expect(peer.received).toEqual([]);
      expect(done).toEqual(['UNKNOWN 3 true', 'GET_BROKER_CLUSTER_INFO 0 false']);
    }));

  test.each([
    new AssertionError('a bug'),
    new TypeError('undefined is no function'),
    new RangeError('stack'),
  ])('a bug in a handler is answered, but gets out of a change of state (%s)', (bug) =>
    simulated(4, async (machine) => {
      const runtime = { ...machine, internalErrors: new InternalErrors(machine.log) };
      const fail = (): never => {
        throw bug;
      };
      const sent: unknown[] = [];
      const connection = {
        serves: () => true,
        openRequests: 0,
        send: (answer: unknown) => sent.push(answer),
      } as unknown as ServerConnection;
      const command = toCommand({ code: GET_BROKER_CLUSTER_INFO.code }, 1, 0);
      const dispatchTo = (handler: () => Promise<never>) =>
        dispatcher(runtime, nameServerRequests, { GET_BROKER_CLUSTER_INFO: handler }).dispatch(
          command,
          connection,
        );
      dispatchTo(fail);
      dispatchTo(() => Promise.reject(bug));
      expect(() => dispatchTo(() => changeState(fail))).toThrow(FatalError);
      await moment(runtime);
      expect(sent).toMatchObject([INTERNAL_ERROR, INTERNAL_ERROR]);
      expect(runtime.internalErrors.count).toBe(2);
    }),
  );

  test('offers a request to the fast handler first, and decodes it when that says no', () =>
    simulated(5, async (runtime) => {
      let offered = 0;
      await listen(runtime, {
        fast: new Map([
          [
            GET_KV_CONFIG.code,
            (scan, _buffer, connection) => {
              offered++;
              if (scan.opaque !== 1) return false;
              connection.send(toCommand({ code: 0, remark: 'fast' }, scan.opaque, 1));
              return true;
            },
          ],
        ]),
        handlers: { GET_KV_CONFIG: () => ({ header: { value: 'slow' } }) },
      });
      const peer = await Peer.connect(runtime);
      peer.ask(GET_KV_CONFIG.code, { namespace: 'n', key: 'k' }, 1);
      peer.ask(GET_KV_CONFIG.code, { namespace: 'n', key: 'k' }, 2);
      await moment(runtime);
      expect(offered).toBe(2);
      expect(peer.received).toMatchObject([{ remark: 'fast' }, { fields: { value: 'slow' } }]);
    }));

  test('asks once whether a request is allowed, whichever way it is served', () =>
    simulated(7, async (runtime) => {
      const asked: number[] = [];
      const served: string[] = [];
      await listen(runtime, {
        access: ({ code, fields }) => {
          asked.push(code);
          return fields['key'] === 'mine' ? undefined : new Failure('NoPermission', 'not yours');
        },
        fast: new Map([
          [
            GET_KV_CONFIG.code,
            (scan, _buffer, connection) => {
              served.push('fast');
              connection.send(toCommand({ code: 0 }, scan.opaque, 1));
              return true;
            },
          ],
        ]),
        handlers: {
          GET_KV_CONFIG: () => ({ header: { value: served.push('slow').toString() } }),
          GET_BROKER_CLUSTER_INFO: () => ({ body: Buffer.from([served.push('slow')]) }),
        },
      });
      const peer = await Peer.connect(runtime);
      for (const key of ['mine', 'other']) {
        peer.ask(GET_KV_CONFIG.code, { key });
        peer.ask(GET_BROKER_CLUSTER_INFO.code, { key });
        // More fields than the fast way reads.
        const many = Object.fromEntries(Array.from({ length: 100 }, (_, n) => [`f${n}`, '']));
        peer.ask(GET_KV_CONFIG.code, { ...many, namespace: 'n', key });
      }
      await moment(runtime);
      expect(peer.received.map(({ code, remark }) => remark ?? code)).toEqual([
        0,
        0,
        0,
        'not yours',
        'not yours',
        'not yours',
      ]);
      expect(served).toEqual(['fast', 'slow', 'slow']);
      expect(asked.length).toBe(6);
    }));

  test('runs what comes before answers once for all requests of a turn', () =>
    simulated(6, async (runtime) => {
      let commits = 0;
      let handled = 0;
      await listen(runtime, {
        beforeAnswers: () => commits++,
        handlers: {
          GET_BROKER_CLUSTER_INFO: () => {
            handled++;
            return {};
          },
        },
      });
      const peer = await Peer.connect(runtime);
      const frame = encodeCommand(toCommand({ code: GET_BROKER_CLUSTER_INFO.code }, 1, 0));
      peer.write(Buffer.concat(Array.from({ length: 20 }, () => frame)));
      await moment(runtime);
      expect(handled).toBe(20);
      expect(peer.received).toHaveLength(20);
      expect(commits).toBeLessThan(5);
    }));

  test.each([
    ['a frame that is none', Buffer.from([0, 0, 0, 1, 9, 9, 9, 9])],
    ['a header that is no JSON', Buffer.from([0, 0, 0, 6, 0, 0, 0, 2, 0x7b, 0x7b])],
    ['an unknown serialization', Buffer.from([0, 0, 0, 6, 9, 0, 0, 2, 0x7b, 0x7d])],
    ['TLS', Buffer.from([0x16, 0x03, 0x01, 0x00, 0x10, 0x01, 0x00, 0x00])],
    ['a broken PROXY header', Buffer.from('PROXY TCP4 1.2.3.4 5.6.7.8 1\r\n')],
    ['HTTP', Buffer.from('GET / HTTP/1.1\r\n\r\n')],
  ])('closes a connection that sends %s, and answers nothing', (_name, bytes) =>
    simulated(7, async (runtime) => {
      const server = await listen(runtime, {});
      const peer = await Peer.connect(runtime);
      peer.write(bytes);
      await moment(runtime);
      expect(peer).toMatchObject({ isClosed: true, received: [] });
      expect(server.counts).toMatchObject({ malformedFrames: 1, connections: 0 });
    }),
  );
});
