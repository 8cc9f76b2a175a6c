/** The topics and groups of a test cluster. Manifests of a real cluster fit too: what it lacks is left out. */
import { applyManifests, previewManifests } from '../../admin/manifests/mod.ts';
import type { Connection } from '../../admin/mod.ts';
import {
  type Entities,
  type Entity,
  type ManifestText,
  type Placed,
  readEntities,
  topicName,
} from '../../manifest/mod.ts';
import { awaitReady } from '../servers.ts';

/** Throws a `ManifestError`. */
export function entitiesOf(manifests: readonly ManifestText[]): Entities {
  const all = readEntities(manifests).all.flatMap((entity): Placed<Entity>[] => {
    if (entity.kind === 'ConsumerGroup') return [entity];
    if (entity.kind !== 'Topic') return [];
    const { grants: _grants, ...spec } = entity.spec;
    return [{ ...entity, spec: { ...spec, brokerSets: [] } }];
  });
  return { all, secrets: [], others: [], cluster: undefined };
}

/** Resolves when the name server has the routes. */
export async function createEntities(connection: Connection, entities: Entities): Promise<void> {
  if (entities.all.length === 0) return;
  await applyManifests(await previewManifests(connection, entities), () => undefined);
  const { admin, runtime } = connection;
  for (const topic of entities.all.filter((entity) => entity.kind === 'Topic')) {
    const name = topicName(topic);
    const hasRoute = async () => (await admin.findRoute(name)) !== undefined;
    await awaitReady(runtime.clock, `topic "${name}"`, hasRoute);
  }
}
