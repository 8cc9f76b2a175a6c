import { expect, test } from 'vitest';
import { showAccessMetrics } from '../network/access/mod.ts';
import { observeLimits, timeRequests } from '../network/remoting/mod.ts';
import { ONEWAY_FLAG } from '../protocol/mod.ts';
import { MetricsRegistry, showInternalErrors } from '../runtime/metrics/mod.ts';
import { InternalErrors } from '../runtime/mod.ts';
import { nameServerMeter, nameServerMetrics, observe } from './metrics.ts';
import { Routes } from './routes.ts';

test('every metric of the table is shown, with what it counted', () => {
  const registry = new MetricsRegistry();
  const shown = nameServerMeter(registry);
  const counts = {
    connections: 3,
    connectionsAccepted: 7,
    connectionsIdled: 0,
    malformedFrames: 2,
    bytesIn: 0,
  };
  showAccessMetrics(shown);
  observeLimits(shown, { bufferBytes: 0, dropped: { connections: 0, memory: 0 } });
  observe(shown, new Routes({ deleteTopicWithBrokerRegistration: false }), { counts });
  showInternalErrors({ internalErrors: new InternalErrors(console) }, shown);
  const onDone = timeRequests(shown);
  onDone('GET_ROUTEINFO_BY_TOPIC', 17, 4, { flag: 0, fields: {} });
  onDone('BROKER_HEARTBEAT', 0, 4, { flag: ONEWAY_FLAG, fields: {} });
  onDone('REGISTER_BROKER', 1, 4, { flag: 0, fields: {} });
  shown.gantry_nameserver_brokers_expired_total.labelled().add(1);
  shown.gantry_limit_refusals_total.labelled({ limit: 'waitingRequests' }).add(1);
  const families = new Map(
    [...registry.families()].map((family) => [family.name, [...family.samples()]]),
  );
  expect([...families.keys()]).toEqual(Object.keys(nameServerMetrics));
  for (const [name, samples] of families) expect(samples.length, name).toBeGreaterThan(0);
  const value = (name: string) => families.get(name)?.[0]?.value;
  expect(value('gantry_remoting_connections')).toBe(3);
  expect(value('gantry_remoting_malformed_total')).toBe(2);
  const outcomes = families.get('rocketmq_rpc_latency_milliseconds')?.map(({ labels }) => {
    return `${labels['request_code']} ${labels['response_code']} ${labels['result']}`;
  });
  expect(new Set(outcomes)).toEqual(
    new Set([
      'get_routeinfo_by_topic topic_not_exist success',
      'broker_heartbeat success oneway',
      'register_broker system_error process_request_failed',
    ]),
  );
});
