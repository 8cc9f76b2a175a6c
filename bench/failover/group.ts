/** Three brokers that acknowledge what a majority has, with the default timeouts. */
import type { BrokerPlace, BrokerProcess } from '../../test/processes/broker-process.ts';
import { startController, waitForMaster } from '../../test/processes/controller.ts';
import { DledgerGroup } from '../../test/processes/dledger-group.ts';
import { startBroker } from '../../test/processes/gantry.ts';
import { Scratch } from '../../test/processes/scratch.ts';
import { NET } from '../sides/system.ts';

const NETWORK = `${NET}.21`;
const CONTROLLER = `${NETWORK}.201:9878`;
const OPTIONS = {
  enableLmq: true,
  popCkMaxBufferSize: 2 ** 31 - 1,
};

export interface Group {
  readonly brokers: readonly BrokerProcess[];
  /** Waits for a master, and resolves with its address. */
  master(): Promise<string>;
}

/** `stack` ends the processes and removes their stores. */
type Start = (stack: AsyncDisposableStack, checkout: string | undefined) => Promise<Group>;

export const modes: Readonly<Record<string, Start>> = {
  async controllers(stack, checkout) {
    const { path } = stack.use(new Scratch());
    stack.use(startController(CONTROLLER, `${path}/controller`, checkout));
    const options = {
      ...OPTIONS,
      enableControllerMode: true,
      controllerAddr: CONTROLLER,
      allAckInSyncStateSet: true,
      minInSyncReplicas: 2,
    };
    const brokers: BrokerProcess[] = [];
    for (const number of [1, 2, 3]) {
      const place = { address: `${NETWORK}.${number}:10911`, folder: `${path}/${number}`, options };
      brokers.push(await startOne(stack, place, checkout));
    }
    return { brokers, master: () => waitForMaster(CONTROLLER, 'broker-a', 3) };
  },

  async dledger(stack, checkout) {
    const group = new DledgerGroup(NETWORK, stack.use(new Scratch()).path, OPTIONS);
    await group.start((place) => startOne(stack, place, checkout));
    return { brokers: group.running, master: async () => (await group.master()).address };
  },
};

async function startOne(
  stack: AsyncDisposableStack,
  place: BrokerPlace,
  checkout: string | undefined,
): Promise<BrokerProcess> {
  const broker = stack.use(await startBroker(checkout ? { ...place, checkout } : place));
  // A clean stop would first save all tables.
  stack.defer(async () => void (await broker.process.stop('SIGKILL')));
  return broker;
}

/** How often a broker has become the master. */
export function countElections({ brokers }: Group): number {
  const output = brokers.map(({ process }) => process.output).join('');
  return output.split('"This broker is the master"').length - 1;
}
