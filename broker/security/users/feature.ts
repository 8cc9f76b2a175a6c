/** Users and their rules, and how all broker groups come to share them. */
import { hasRole } from '../../../network/access/mod.ts';
import type { Command } from '../../../protocol/mod.ts';
import type { Sharing } from '../../kernel/hooks.ts';
import type { Kernel } from '../../kernel/kernel.ts';
import { SecuredStore } from './secured-store.ts';
import { userHandlers } from './user-handlers.ts';
import { UserSharing } from './user-sharing.ts';

interface Shared {
  readonly userSharing: UserSharing;
  readonly securedStore: SecuredStore;
  readonly isFromBroker: (command: Command) => boolean;
  readonly lacksServerIdentity: (command: Command) => boolean;
}

export function openUsers(kernel: Kernel): Sharing<Shared> {
  const { config, options, replication, runtime, store, users } = kernel;
  const userSharing = new UserSharing({ ...kernel, hasEmptyLog: store.writtenEnd === 0 });
  const securedStore = new SecuredStore({ ...kernel, given: options.given });
  replication.onSecuredMaster(() => securedStore.onSecuredMaster());
  const isFromBroker = (command: Command): boolean => hasRole(users.findSigner(command), 'broker');
  /** Whether no access check has seen the request, and no server has signed it although servers can. */
  const lacksServerIdentity = (command: Command): boolean => {
    if (config.authenticationEnabled || !users.hasServerUser) return false;
    return users.findSigner(command)?.role === undefined;
  };
  return {
    shared: { userSharing, securedStore, isFromBroker, lacksServerIdentity },
    handlers: userHandlers({ ...kernel, disk: runtime.disk, sharing: userSharing }),
    async load() {
      await userSharing.catchUp('start');
      securedStore.requireChosenAccess();
    },
    abandon: () => userSharing.stop(),
    services: { background: userSharing },
    onSettingsChanged(names) {
      if (names.includes('accessLogOnly')) securedStore.noteSettings();
    },
  };
}
