/**
 * The servers that the commands are tried on: a name server, a master with a slave, another master,
 * and a group of brokers with a controller. With `GANTRY_MQADMIN=java` they are those of RocketMQ,
 * without the last group: so a doubt about a row is settled.
 */
import type { BrokerPlace } from '../../processes/broker-process.ts';
import { startController, waitForMaster } from '../../processes/controller.ts';
import { startBroker, startNameServer } from '../../processes/gantry.ts';
import { startJavaBroker, startJavaNameServer } from '../../processes/java.ts';
import { JARS } from '../releases.ts';
import { release } from './row.ts';

export const isJava: boolean = process.env['GANTRY_MQADMIN'] === 'java';

export interface Cluster extends AsyncDisposable {
  /** Its addresses, by the names that the commands use. */
  readonly facts: ReadonlyMap<string, string>;
}

const names = '127.0.23.2:9876';
const addresses = {
  names,
  master: '127.0.23.1:10911',
  slave: '127.0.23.3:10911',
  other: '127.0.23.4:10911',
};
const controller = '127.0.23.5:9878';
const elected = '127.0.23.6:10911';
const replica = '127.0.23.7:10911';

export async function startCluster(folder: string): Promise<Cluster> {
  await using started = new AsyncDisposableStack();
  const server = await (isJava ? startJavaNameServer : startNameServer)(names, `${folder}/names`);
  started.use(server);
  const start = async (
    address: string,
    options: NonNullable<BrokerPlace['options']>,
  ): Promise<void> => {
    const place = { address, folder: `${folder}/${address}`, nameServer: names, options };
    started.use(
      await (isJava ? startJavaBroker(place, undefined, JARS[release]) : startBroker(place)),
    );
  };
  await start(addresses.master, { brokerName: 'broker-a', brokerRole: 'ASYNC_MASTER' });
  await start(addresses.slave, { brokerName: 'broker-a', brokerRole: 'SLAVE', brokerId: 1 });
  await start(addresses.other, { brokerName: 'broker-b' });
  const facts = new Map(Object.entries({ ...addresses, folder }));
  if (!isJava) {
    started.use(startController(controller, `${folder}/controller`));
    for (const [index, address] of [elected, replica].entries()) {
      const options = {
        brokerClusterName: 'Elected',
        brokerName: 'broker-c',
        enableControllerMode: 'true',
        controllerAddr: controller,
      };
      await start(address, options);
      await waitForMaster(controller, 'broker-c', index + 1);
    }
    for (const [name, value] of Object.entries({ controller, elected, replica })) {
      facts.set(name, value);
    }
  }
  const all = started.move();
  return { facts, [Symbol.asyncDispose]: () => all.disposeAsync() };
}
