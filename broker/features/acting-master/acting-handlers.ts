/** Handles the requests that a configured master and its slaves exchange when the master comes back. */

import type { Handlers } from '../../../network/remoting/mod.ts';
import { slaveProgress } from '../../../protocol/bodies/mod.ts';
import { type brokerRequests, Failure } from '../../../protocol/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { ConfiguredPort } from '../../replication/configured-roles.ts';
import { requireOwnGroup } from '../../replication/replication-handlers.ts';
import type { BrokerRole } from '../../storing/role.ts';
import type { MasterSide } from './master-side.ts';
import type { SlaveSide } from './slave-side.ts';

export interface ActingHandlerParts {
  readonly role: Pick<BrokerRole, 'isMaster'>;
  readonly roles: ConfiguredPort;
  readonly config: Pick<BrokerConfig, 'brokerName' | 'enableSlaveActingMaster'>;
  readonly master: MasterSide;
  readonly slave: SlaveSide;
}

type AllHandlers = Handlers<typeof brokerRequests>;

/** Answers a returning master. Other callers get the `ordinary` answer. */
export function withReturningMaster(
  { config, roles, role, slave }: ActingHandlerParts,
  ordinary: AllHandlers,
): Partial<AllHandlers> {
  return {
    EXCHANGE_BROKER_HA_INFO: (request) => {
      const { brokerName, masterAddress, masterHaAddress, startMs } = request.header;
      requireOwnGroup(config, brokerName);
      if (role.isMaster || masterHaAddress === undefined || !config.enableSlaveActingMaster) {
        return ordinary.EXCHANGE_BROKER_HA_INFO(request);
      }
      roles.onRegistered({
        masterAddr: masterAddress,
        haServerAddr: masterHaAddress,
      });
      if (startMs !== undefined) roles.leaveOtherThan(startMs);
      const follows = startMs !== undefined && roles.followed?.startMs === startMs;
      const isHandedOver = follows && slave.hasHandedOverTo(startMs);
      return {
        header: { isHandedOver, hasOnlyCopy: roles.hasOnlyCopy },
      };
    },
  };
}

export function progressHandlers({
  master,
  roles,
  role,
}: ActingHandlerParts): Partial<AllHandlers> {
  return {
    TAKE_SLAVE_PROGRESS: ({ header, body }) => {
      if (!role.isMaster) {
        throw new Failure(
          'ServiceNotAvailable',
          'Cannot take the progress: this broker is a slave',
        );
      }
      const { startMs } = roles;
      if (header.startMs === startMs) master.take(header, slaveProgress.decode(body));
      return { header: { startMs } };
    },
  };
}
