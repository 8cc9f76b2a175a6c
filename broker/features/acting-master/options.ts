/** Options of a slave that acts for its configured master. */
import { flag, integer } from '../../../runtime/config/mod.ts';

const milliseconds = { min: 1, max: 2 ** 31 - 1 };

export const acting = {
  enableSlaveActingMaster: flag({
    fallback: false,
    doc: 'Whether the slave with the lowest id serves consumers while the master is down. Set it on all brokers of the group, and `supportActingMaster` on the name servers. It has no effect in a group that elects its master.',
  }),
  enableRemoteEscape: flag({
    fallback: false,
    doc: 'Whether a slave that acts as master passes due messages and open transactions on to other broker groups. Without it, they wait for the master.',
  }),
  skipPreOnline: flag({
    fallback: false,
    doc: 'With `enableSlaveActingMaster`, whether a master starts without waiting for its slaves. It then delivers again what they have passed on.',
  }),
  enableAutoInSyncReplicas: flag({
    fallback: false,
    doc: 'With `enableSlaveActingMaster`, whether senders wait for fewer than `inSyncReplicas` brokers while slaves are down, but for at least `minInSyncReplicas`.',
  }),
  lockInStrictMode: flag({
    fallback: false,
    doc: 'With configured roles, whether a consumer gets the lock of a queue only if more than half of `totalReplicas` brokers grant it.',
  }),
  totalReplicas: integer({
    fallback: 1,
    min: 1,
    max: 16,
    live: true,
    doc: 'The number of brokers in the group, including the master. `lockInStrictMode` needs it. If controllers have no data about the group, it takes no messages until that many brokers are in sync, or a person forces an election.',
  }),
  brokerNotActiveTimeoutMillis: integer({
    java: 'long',
    fallback: 10_000,
    ...milliseconds,
    doc: 'With `enableSlaveActingMaster`, milliseconds without a heartbeat after which name servers take the broker out of their routes; at least two heartbeat intervals.',
  }),
  syncBrokerMemberGroupPeriod: integer({
    java: 'long',
    fallback: 1000,
    ...milliseconds,
    doc: 'With `enableSlaveActingMaster` or `lockInStrictMode`, milliseconds between two requests to the name servers for the brokers of the group.',
  }),
};
