/** What the parts of this feature need of the broker. */
import type { Kernel } from '../../kernel/kernel.ts';
import type { SitePort } from '../../replication/site-port.ts';

export type BrokerParts = Pick<Kernel, 'config' | 'journal' | 'role' | 'runtime' | 'store'>;

export interface SiteParts extends BrokerParts {
  readonly replica: SitePort;
}
