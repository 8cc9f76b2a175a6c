/** What the Flink connector asks for. Its sources pull; Flink's checkpoints hold their offsets. */
import { expect, test } from 'vitest';
import { encodeBatch, responseCodes } from '../../protocol/mod.ts';
import type { ProxiedCluster } from '../simulation/clusters/proxied-cluster.ts';
import { withProxiedCluster } from '../simulation/clusters/proxied-cluster.ts';
import { BROKER_NAME, bodiesOf, RemotingProgram } from './remoting-program.ts';

const LIBRARY_5_1_1 = 435;
const QUEUE = { topic: 'orders', queueId: 0, bname: BROKER_NAME, ReqT: 0 };
const READER = { ...QUEUE, consumerGroup: 'job' };

function withJob(body: (job: RemotingProgram, cluster: ProxiedCluster) => Promise<void>) {
  return withProxiedCluster({}, (cluster) =>
    body(new RemotingProgram(cluster, LIBRARY_5_1_1), cluster),
  );
}

/** Waits for messages, and accepts an answer of any size. */
function poll(job: RemotingProgram, queueOffset: number) {
  const mode = { sysFlag: 22, suspendTimeoutMillis: 20_000, maxMsgBytes: 2 ** 31 - 1 };
  return job.pull({ ...READER, ...mode, queueOffset }, 'LITE_PULL_MESSAGE');
}

test('a source finds the first offset, the last one, and that of a time', () =>
  withJob(async (job, cluster) => {
    await job.send('orders', 'early');
    await cluster.sleep(1000);
    const timestamp = cluster.runtime.clock.wallMs() - 500;
    await job.send('orders', 'late');
    expect(await job.offset('GET_MIN_OFFSET', QUEUE)).toBe(0);
    expect(await job.offset('GET_MAX_OFFSET', { ...QUEUE, committed: true })).toBe(2);
    expect(await job.offset('SEARCH_OFFSET_BY_TIMESTAMP', { ...QUEUE, timestamp })).toBe(1);
  }));

test('a restored source reads again from its checkpoint, although it has committed more', () =>
  withJob(async (job) => {
    for (const body of ['a', 'b', 'c']) await job.send('orders', body);
    expect(bodiesOf(await poll(job, 0))).toEqual(['a', 'b', 'c']);
    await job.require('UPDATE_CONSUMER_OFFSET', { ...READER, commitOffset: 3 });
    expect(bodiesOf(await poll(job, 1))).toEqual(['b', 'c']);
    await job.require('UPDATE_CONSUMER_OFFSET', { ...READER, commitOffset: 1 });
    expect(await job.offset('QUERY_CONSUMER_OFFSET', READER)).toBe(1);
  }));

test('a pull that a seek has abandoned takes no message from the next pull', () =>
  withJob(async (job, cluster) => {
    const polls = [poll(job, 0), poll(job, 0)];
    await cluster.sleep(1000);
    await job.send('orders', 'a');
    expect((await Promise.all(polls)).map(bodiesOf)).toEqual([['a'], ['a']]);
    expect((await poll(job, 1)).code).toBe(responseCodes.PULL_NOT_FOUND);
  }));

test('each send is answered with a transaction id, under which the sink keeps its result', () =>
  withJob(async (job) => {
    const { fields } = await job.send('orders', 'a', { UNIQ_KEY: 'C0A1', WAIT: true });
    expect(fields['transactionId']).toBe('C0A1');
  }));

test('the older sink sends the messages of a checkpoint as one batch', () =>
  withJob(async (job) => {
    const items = ['a', 'b'].map((body) => ({
      flag: 0,
      body: Buffer.from(body),
      properties: Buffer.from(`UNIQ_KEY\u0001${body}\u0002WAIT\u0001true`),
    }));
    const fields = { a: 'sink', b: 'orders', c: 'TBW102', d: 4, e: 0, f: 0, g: 1, h: 0, m: true };
    await job.require('SEND_BATCH_MESSAGE', fields, encodeBatch(items));
    expect(bodiesOf(await poll(job, 0))).toEqual(['a', 'b']);
  }));

test('a commit that names no topic is answered, and its repetition stores nothing', () =>
  withJob(async (job, cluster) => {
    const [id, producerGroup] = ['C0A1', 'sink'];
    const half = { TRAN_MSG: true, PGROUP: producerGroup, CHECK_IMMUNITY_TIME_IN_SECONDS: 900 };
    const sent = await job.send('orders', 'a', { ...half, UNIQ_KEY: id }, { f: 4 });
    const commit = {
      producerGroup,
      msgId: id,
      transactionId: id,
      commitLogOffset: Number.parseInt(String(sent.fields['msgId']).slice(-16), 16),
      tranStateTableOffset: String(sent.fields['queueOffset']),
      commitOrRollback: 8,
      fromTransactionCheck: true,
    };
    await cluster.sleep(1000);
    expect(await job.offset('GET_MAX_OFFSET', QUEUE)).toBe(0);
    await job.require('END_TRANSACTION', commit);
    await job.require('END_TRANSACTION', commit);
    await cluster.sleep(1000);
    expect(bodiesOf(await poll(job, 0))).toEqual(['a']);
  }));
