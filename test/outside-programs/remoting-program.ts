/**
 * Plays a program that uses RocketMQ's remoting library for Java. The fields of its requests are
 * written as they were seen on the wire, without our codecs, so a field that an older library
 * leaves out stays out.
 */
import assert from 'node:assert/strict';
import {
  brokerRequests,
  type Command,
  decodeRecords,
  nameServerRequests,
  PropertyList,
} from '../../protocol/mod.ts';
import type { ProxiedCluster } from '../simulation/clusters/proxied-cluster.ts';

type Fields = Readonly<Record<string, string | number | boolean>>;
type BrokerRequest = keyof typeof brokerRequests;

export const BROKER_NAME = 'broker-0';

export class RemotingProgram {
  readonly #cluster: ProxiedCluster;
  readonly #version: number;

  /** `version` is the number by which the library names its release. */
  constructor(cluster: ProxiedCluster, version: number) {
    this.#cluster = cluster;
    this.#version = version;
  }

  askNameServer(name: keyof typeof nameServerRequests, fields: Fields = {}): Promise<Command> {
    return this.#call('names0:9876', nameServerRequests[name].code, fields, '');
  }

  ask(name: BrokerRequest, fields: Fields, body: Buffer | string = ''): Promise<Command> {
    return this.#call(`${BROKER_NAME}:10911`, brokerRequests[name].code, fields, body);
  }

  async require(name: BrokerRequest, fields: Fields, body?: Buffer | string): Promise<Command> {
    const answer = await this.ask(name, fields, body);
    assert.equal(answer.code, 0, `${name}: ${answer.remark}`);
    return answer;
  }

  /** For the requests that answer with an offset. All requests here are about queue 0. */
  async offset(name: BrokerRequest, fields: Fields): Promise<number> {
    return Number((await this.require(name, { queueId: 0, ...fields })).fields['offset']);
  }

  /** `more` has further fields, by the letters of this request. */
  send(topic: string, body: string, properties: Fields = {}, more: Fields = {}): Promise<Command> {
    const i = Object.entries(properties).map(([key, value]) => `${key}\u0001${value}`);
    const g = this.#cluster.runtime.clock.wallMs();
    const fields = { a: 'senders', b: topic, c: 'TBW102', d: 4, e: 0, f: 0, g, h: 0, j: 0 };
    return this.require('SEND_MESSAGE_V2', { ...fields, i: i.join('\u0002'), ...more }, body);
  }

  /** By default the pull states its subscription, and does not wait. */
  pull(fields: Fields, name: BrokerRequest = 'PULL_MESSAGE'): Promise<Command> {
    const place = { queueId: 0, queueOffset: 0, maxMsgNums: 32, commitOffset: 0 };
    const filter = { subscription: '*', expressionType: 'TAG', subVersion: 0 };
    const mode = { sysFlag: 4, suspendTimeoutMillis: 5000 };
    return this.ask(name, { ...place, ...filter, ...mode, ...fields });
  }

  /** Joins a group as a push consumer does. */
  async join(clientID: string, groupName: string, topic: string): Promise<void> {
    const subscription = { topic, subString: '*', expressionType: 'TAG', subVersion: 0 };
    const consumer = {
      groupName,
      consumeType: 'CONSUME_PASSIVELY',
      consumeFromWhere: 'CONSUME_FROM_LAST_OFFSET',
      messageModel: 'CLUSTERING',
      subscriptionDataSet: [subscription],
    };
    await this.require('HEART_BEAT', {}, JSON.stringify({ clientID, consumerDataSet: [consumer] }));
  }

  #call(address: string, code: number, given: Fields, body: Buffer | string): Promise<Command> {
    const fields = Object.fromEntries(Object.entries(given).map(([key, it]) => [key, `${it}`]));
    const request = { code, fields, body: Buffer.from(body), version: this.#version };
    return this.#cluster.remoting.call(address, request, { timeoutMs: 30_000 });
  }
}

export function messagesOf({ body }: Command): { body: string; properties: PropertyList }[] {
  return Array.from(decodeRecords(body), (record) => ({
    body: record.body.toString(),
    properties: new PropertyList().read(record.properties),
  }));
}

export function bodiesOf(answer: Command): string[] {
  return messagesOf(answer).map(({ body }) => body);
}
