import { expect, test } from 'vitest';
import { Simulation } from '../../test/simulation/mod.ts';
import { PeerSender } from './peer-sender.ts';

test.each([
  ['goes on talking', 1500, '10.0.0.1', []],
  ['talks again after a silence', 2500, '10.0.0.1', ['b:1']],
  ['talks from another host', 100, '10.0.0.2', ['b:1']],
])('the connection to a peer that %s', async (_, silenceMs, host, expected) => {
  const simulation = new Simulation(1);
  const dropped: unknown[] = [];
  const sender = new PeerSender(simulation.host('a').boot().clock, {
    disconnect: (address) => void dropped.push(address),
    notify: () => Promise.resolve(),
  });
  const send = (): void => sender.send({ id: 'n1', address: 'b:1' }, { code: 1, fields: {} });
  send();
  sender.onMessageFrom('n1', '10.0.0.1');
  await simulation.run(silenceMs);
  for (let count = 0; count < 3; count++) {
    sender.onMessageFrom('n1', host);
    send();
  }
  expect(dropped).toEqual(expected);
});
