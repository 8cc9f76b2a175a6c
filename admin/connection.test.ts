import { expect, test } from 'vitest';
import { withAdminWorld } from '../test/fakes/admin-world.ts';
import { NAME_SERVER } from '../test/simulation/clusters/specs.ts';
import * as admin from './mod.ts';

test('one connection serves operations at the same time, each with its own progress', () =>
  withAdminWorld(1, async ({ runtime }) => {
    await using connection = admin.connect(runtime, { nameServers: [NAME_SERVER] });
    const create = async (topic: string, broker: string): Promise<string[]> => {
      const steps: string[] = [];
      const onProgress = (step: string): void => void steps.push(step);
      await admin.createTopic({ ...connection, onProgress }, topic, { broker });
      return steps;
    };
    expect(await Promise.all([create('A', 'broker-a'), create('B', 'broker-b')])).toEqual([
      ['Telling broker-a at 10.0.0.3:10911'],
      ['Telling broker-b at 10.0.0.4:10911'],
    ]);
  }));
