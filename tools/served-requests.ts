/** Finds out which requests this version's broker knows, by starting one on a simulated machine. */
import { brokerSchema, startBroker } from '../broker/mod.ts';
import { loadConfig } from '../runtime/config/mod.ts';
import { Simulation } from '../test/simulation/mod.ts';

export type RequestState = 'yes' | 'no';

const SETTLED_MS = 60_000;

/** Returns a function from the name of a request to the broker's treatment of it. */
export async function brokerRequestStates(): Promise<(name: string) => RequestState> {
  const simulation = new Simulation(1);
  const host = simulation.host('broker');
  const { config } = loadConfig(brokerSchema, {
    assignments: ['storePathRootDir=/data', 'brokerIP1=127.0.0.1', ...SMALL_FILES],
    host: { name: 'broker', address: '127.0.0.1', homeFolder: '/home', environment: {} },
  });
  const ask = async () => {
    await using broker = await startBroker(host.boot(), config);
    return broker.requests;
  };
  const served = await simulation.settle(ask(), SETTLED_MS);
  return (name) => (served.includes(name) ? 'yes' : 'no');
}

const SMALL_FILES = [
  'mappedFileSizeCommitLog=1048576',
  'mappedFileSizeConsumeQueue=20000',
  'maxHashSlotNum=100',
  'maxIndexNum=1000',
];
