import { expect, test } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import { brokerRequests } from '../../../protocol/mod.ts';
import { NetworkError } from '../../../runtime/mod.ts';
import { SERVERS } from '../../../test/cluster/spec.ts';
import { withClosedCluster } from '../../../test/fakes/closed-cluster.ts';
import { plantBug } from '../../../test/fakes/planted-bug.ts';
import { isShared } from './log-comparison.ts';

test('a record that the master has, but does not show, is no reason to cut the log', () =>
  withClosedCluster({}, async (cluster) => {
    const { masterHost } = cluster;
    const store = cluster.brokerOn(masterHost)?.store;
    if (store === undefined) throw new Error('There is no master');
    const compare = (user: typeof SERVERS | undefined, offset: number) => {
      const client = new RemotingClient(cluster.runtimeOf(user));
      return isShared({ client, store }, { host: masterHost.name, port: 10_911 }, offset);
    };
    const { fields } = await cluster.send(SERVERS, 'orders');
    const message = Number.parseInt(fields['msgId']?.slice(-16) ?? '', 16);
    expect(await compare(SERVERS, message)).toBe(true);
    // The log begins with a record of the journal.
    await expect(compare(SERVERS, 0)).rejects.toThrow(NetworkError);
    await expect(compare(undefined, message)).rejects.toThrow(NetworkError);
    masterHost.onContained = () => undefined;
    using _bug = plantBug(brokerRequests.VIEW_MESSAGE_BY_ID.request, 'decode');
    await expect(compare(SERVERS, message)).rejects.toThrow(NetworkError);
  }));
