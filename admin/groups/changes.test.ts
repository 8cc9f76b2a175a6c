import { expect, test } from 'vitest';
import { deadLetterTopic, responseCodes } from '../../protocol/mod.ts';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { NAME_SERVER, singleBrokers } from '../../test/simulation/clusters/specs.ts';
import { Tap } from '../../test/simulation/clusters/tap.ts';
import { connect } from '../connection.ts';
import { createTopic } from '../topics/changes.ts';
import { applyGroupDeletion, createGroup, previewGroupDeletion } from './changes.ts';

test('a clean deletion that fails at a name server can be repeated', () =>
  SimulatedCluster.run(singleBrokers(1), async (cluster) => {
    const tap = new Tap(cluster.runtime);
    const connection = connect(tap.runtime, { nameServers: [NAME_SERVER] });
    const remove = async () =>
      applyGroupDeletion(connection, await previewGroupDeletion(connection, 'g', { clean: true }));
    await createGroup(connection, 'g');
    await createTopic(connection, deadLetterTopic('g'), {});
    let isBusy = true;
    tap.answer(cluster.server('names0'), ['DELETE_TOPIC_IN_NAMESRV'], () =>
      isBusy ? { code: responseCodes.SYSTEM_BUSY, remark: 'busy' } : undefined,
    );
    await expect(remove()).rejects.toThrow('busy');
    isBusy = false;
    await remove();
    expect(await connection.admin.topics()).not.toContain(deadLetterTopic('g'));
  }));
