/** The layers make sure that only the list imports an optional feature, so the rest compiles without it. */
import { expect, test } from 'vitest';
import { RemotingClient } from '../network/remoting/mod.ts';
import { brokerRequests, decodeRecords } from '../protocol/mod.ts';
import { BROKER_AT, brokerConfig, pullHeader, sendHeader } from '../test/fakes/broker-world.ts';
import { brokerConfigOf, controllerProgram } from '../test/simulation/clusters/servers.ts';
import { MODEST_FILES } from '../test/simulation/clusters/specs.ts';
import { Simulation, simulated } from '../test/simulation/mod.ts';
import { features, optionalFeatures } from './features.ts';
import { type Broker, startBroker } from './main.ts';

function without(removed: typeof features) {
  return { features: features.filter((feature) => !removed.includes(feature)) };
}

const removals = [
  ...Object.entries(optionalFeatures).map(([name, feature]) => [name, [feature]] as const),
  ['all of them', Object.values(optionalFeatures)] as const,
];

test.each(removals)('a broker without %s sends, restarts and pulls', (_, removed) =>
  simulated(1, async (runtime) => {
    await using client = new RemotingClient(runtime);
    {
      await using _broker = await startBroker(runtime, brokerConfig(), without(removed));
      const request = { header: sendHeader(), body: Buffer.from('paid') };
      await client.request(BROKER_AT, brokerRequests.SEND_MESSAGE, request);
    }
    await using _broker = await startBroker(runtime, brokerConfig(), without(removed));
    await using reader = new RemotingClient(runtime);
    const pull = { header: pullHeader() };
    const { body } = await reader.request(BROKER_AT, brokerRequests.PULL_MESSAGE, pull);
    expect(Array.from(decodeRecords(body), (record) => record.body.toString())).toEqual(['paid']);
  }),
);

test('each request of the table has a handler', () =>
  simulated(1, async (runtime) => {
    await using broker = await startBroker(runtime, brokerConfig());
    const names = Object.keys(brokerRequests);
    expect(names.filter((name) => !broker.requests.includes(name))).toEqual([]);
  }));

test('the requests of a feature go with it', () =>
  simulated(1, async (runtime) => {
    await using broker = await startBroker(
      runtime,
      brokerConfig(),
      without([optionalFeatures.site]),
    );
    expect(broker.requests).toContain('PULL_MESSAGE');
    expect(broker.requests).not.toContain('SWITCH_SITE');
  }));

test.each(['site', 'tier'] as const)(
  'a group with controllers elects a master and takes a send without %s',
  async (name) => {
    const simulation = new Simulation(1);
    const controller = simulation.host('controller');
    controller.start(controllerProgram(controller, [controller]));
    const settings = [
      'brokerName=broker-a',
      'enableControllerMode=true',
      'controllerAddr=controller:9878',
      ...MODEST_FILES,
    ];
    const brokers = new Map<string, Broker>();
    for (const host of [simulation.host('a'), simulation.host('b')]) {
      const config = brokerConfigOf(host, settings);
      host.start(async (runtime) => {
        const options = without([optionalFeatures[name]]);
        brokers.set(host.name, await startBroker(runtime, config, options));
      });
    }
    await simulation.run(5000);
    const masters = [...brokers.keys()].filter((host) => brokers.get(host)?.role.isMaster);
    expect(masters).toHaveLength(1);
    const client = new RemotingClient(simulation.host('client').boot());
    const request = { header: sendHeader(), body: Buffer.from('paid') };
    await simulation.settle(
      client.request(`${masters[0]}:10911`, brokerRequests.SEND_MESSAGE, request),
    );
    await simulation.run(1000);
    const counts = [...brokers.values()].map(
      ({ store }) => store.topic(request.header.topic).queue(request.header.queueId).nextOffset,
    );
    expect(counts).toEqual([1, 1]);
  },
);
