/** The roles that a process can run. Each is loaded only when needed. */
import { type RoleArguments, runRole } from './role.ts';
import { ownVersion } from './version.ts';

export const roles: Readonly<Record<string, (options: RoleArguments) => Promise<void>>> = {
  nameserver: async (options) => {
    const { nameServerSchema, startNameServer } = await import('../nameserver/mod.ts');
    await runRole({ schema: nameServerSchema, start: startNameServer }, options);
  },
  broker: async (options) => {
    const { brokerSchema, startBroker } = await import('../broker/mod.ts');
    await runRole({ schema: brokerSchema, start: startBroker }, options);
    await keepYoungHeapSmall();
  },
  controller: async (options) => {
    const { controllerSchema, startController } = await import('../controller/mod.ts');
    await runRole({ schema: controllerSchema, start: startController }, options);
  },
  operator: async (options) => {
    const { operatorSchema, startOperator } = await import('../operator/mod.ts');
    const { keyTable } = await import('../manifest/mod.ts');
    const { nameServerSchema } = await import('../nameserver/mod.ts');
    const { controllerSchema } = await import('../controller/mod.ts');
    const { brokerSchema } = await import('../broker/mod.ts');
    const keys = {
      broker: keyTable(brokerSchema),
      nameServer: keyTable(nameServerSchema),
      controller: keyTable(controllerSchema),
    };
    const version = ownVersion();
    await runRole(
      {
        schema: operatorSchema,
        start: (runtime, config) => startOperator(runtime, config, { version, keys }),
        managesItself: true,
      },
      options,
    );
  },
};

/**
 * Under load V8 enlarges its space for new objects to 128 MiB, more than all else that a broker
 * needs, and the broker is no faster for it. A size that the user has chosen stays in effect.
 */
async function keepYoungHeapSmall(): Promise<void> {
  const flags = [...process.execArgv, process.env['NODE_OPTIONS'] ?? ''];
  if (flags.some((flag) => /semi[-_]space/.test(flag))) return;
  const { setFlagsFromString } = await import('node:v8');
  setFlagsFromString('--semi-space-growth-factor=1');
}
