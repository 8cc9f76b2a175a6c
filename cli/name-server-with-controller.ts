/**
 * `enableControllerInNamesrv`: a name server and a controller in one process, from one file and with
 * one management port. Each role reads its own keys, and skips the keys of the other role.
 */

import { controllerSchema, startController } from '../controller/mod.ts';
import { nameServerSchema, startNameServer } from '../nameserver/mod.ts';
import type { Options, Schema } from '../runtime/config/mod.ts';
import { MetricsRegistry, printPage } from '../runtime/metrics/mod.ts';
import { endOfTurn } from '../runtime/mod.ts';
import { configuration } from './configuration.ts';
import { type RoleArguments, type RoleDefinition, runRole } from './role.ts';

export async function runNameServerWithController(options: RoleArguments): Promise<void> {
  const ofController = configuration(controllerSchema, {
    ...options,
    isSkipped: isOnlyOf(nameServerSchema, controllerSchema),
  });
  const start: RoleDefinition<typeof nameServerSchema.options>['start'] = async (
    runtime,
    config,
    more,
  ) => {
    const registry = new MetricsRegistry({ node_type: 'controller' });
    const controller = await startController(runtime, ofController.config, {
      ...more,
      given: ofController.given,
      registry,
    });
    const nameServer = await startNameServer(runtime, config, more);
    nameServer.registry.otherPages.push(async () => [
      await printPage(registry, () => endOfTurn(runtime.clock)),
    ]);
    return {
      address: nameServer.address,
      registry: nameServer.registry,
      // Only the name server decides readiness. Clients need routes even if controllers have no leader.
      ready: () => nameServer.ready(),
      async close() {
        await controller.close();
        await nameServer.close();
      },
    };
  };
  const isSkipped = isOnlyOf(controllerSchema, nameServerSchema);
  await runRole({ schema: nameServerSchema, start }, { ...options, isSkipped });
}

type Keys = Pick<Schema<Options>, 'options'>;

function isOnlyOf(owner: Keys, other: Keys): (key: string) => boolean {
  return (key) => Object.hasOwn(owner.options, key) && !Object.hasOwn(other.options, key);
}
