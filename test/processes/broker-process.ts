/** What tests and benchmarks need to know about a broker process, ours or the Java one. */
import type { Running } from './running.ts';
import { Wire } from './wire.ts';

export interface BrokerPlace {
  /** host:port of the remoting port. Each broker in a test has its own loopback address. */
  readonly address: string;
  /** Contains `store/` and all other files of the broker. */
  readonly folder: string;
  /** host:port of its name server; absent if only the broker itself is tested. */
  readonly nameServer?: string;
  /** Options for the broker's file, in addition to those that all our brokers get. */
  readonly options?: Readonly<Record<string, string | number | boolean>>;
  readonly env?: Readonly<Record<string, string>>;
  /** Another checkout whose broker to start instead of this one's. */
  readonly checkout?: string;
  /** The network namespace of a Gantry broker. */
  readonly namespace?: string;
}

export interface BrokerProcess extends AsyncDisposable {
  readonly process: Running;
  readonly address: string;
  readonly storeFolder: string;
}

const GET_MAX_OFFSET = 30;

/** Resolves when the broker answers; rejects with its output if it does not start. */
export async function ready(
  process: Running,
  { address, folder }: BrokerPlace,
): Promise<BrokerProcess> {
  const answers = async (): Promise<void> => {
    using wire = await Wire.connect(address, 60_000);
    // Any answer is sufficient; the topic need not exist.
    await wire.call({ code: GET_MAX_OFFSET, fields: { topic: 'TBW102', queueId: 0 } });
  };
  const died = process.exited.then(({ code, signal }) => {
    throw new Error(
      `Broker ended with ${code ?? signal ?? 'an error'} at start: ${process.tail()}`,
    );
  });
  await Promise.race([answers(), died]).catch(async (error: unknown) => {
    await process.stop('SIGKILL');
    throw new Error(`Cannot start the broker at ${address}: ${process.tail()}`, { cause: error });
  });
  return {
    process,
    address,
    storeFolder: `${folder}/store`,
    [Symbol.asyncDispose]: () => process[Symbol.asyncDispose](),
  };
}
