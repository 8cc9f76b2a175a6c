import { expect, test } from 'vitest';
import { NAME_SERVER } from '../../simulation/clusters/specs.ts';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { findNearTopic } from './near-topic.ts';

test('a topic is suggested only if its name is similar to the one in the error', () =>
  withAdminWorld(1, async (world) => {
    await world.createTopic('Orders');
    const suggest = (message: string) =>
      findNearTopic(world.runtime, [NAME_SERVER], new Error(message));
    expect(await suggest('There is no topic "Order"')).toBe('Orders');
    expect(await suggest('There is no topic "Invoices"')).toBeUndefined();
    expect(await suggest('There is no such topic')).toBeUndefined();
  }));
