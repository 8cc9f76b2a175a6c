import { expect, test } from 'vitest';
import { loadConfig } from '../../runtime/config/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { brokerSchema } from '../config.ts';
import { startBroker } from '../main.ts';
import { withStoredNames } from './stored-names.ts';

/** A broker in a container: its host name changes at each start, its volume does not. */
function configured(name: string, ...assignments: string[]) {
  const host = { name, address: '10.0.0.1', homeFolder: '/home/mq', environment: {} };
  const file = { name: 'broker.conf', text: 'mappedFileSizeCommitLog=1048576' };
  return loadConfig(brokerSchema, { host, file, assignments });
}

test('a broker without a configured name keeps the name of its store on another machine', () =>
  simulated(1, async (runtime) => {
    const first = configured('3f2a9c71d0be', 'brokerClusterName=shop');
    const fresh = withStoredNames(runtime, first.config, first.given);
    expect(fresh).toBe(first.config);
    await (await startBroker(runtime, first.config, first)).close();

    const second = configured('9ab4417cc02e');
    expect(withStoredNames(runtime, second.config, second.given)).toMatchObject({
      brokerName: '3f2a9c71d0be',
      brokerClusterName: 'shop',
    });
    await (await startBroker(runtime, second.config, second)).close();

    const other = configured('9ab4417cc02e', 'brokerName=other');
    await expect(startBroker(runtime, other.config, other)).rejects.toThrow(
      'it belongs to broker "3f2a9c71d0be"',
    );
  }));
