/** All that happens to a group in its life, one row each. */
import { absences } from './absences.ts';
import { asyncFaults } from './async-losses.ts';
import { diskFaults } from './disks.ts';
import { type Fault, REPLICATED } from './fault.ts';
import { laggingFaults } from './lagging.ts';
import { linkFaults } from './links.ts';
import { oneBrokerFaults } from './one-broker.ts';
import { operations } from './operations.ts';
import { processFaults } from './processes.ts';
import { siteFaults } from './sites.ts';
import { tierFaults } from './tier.ts';
import { timeFaults } from './time.ts';

const table = {
  ...processFaults,
  ...linkFaults,
  ...laggingFaults,
  ...diskFaults,
  ...timeFaults,
  ...operations,
  ...absences,
  ...tierFaults,
  ...asyncFaults,
  ...oneBrokerFaults,
  ...siteFaults,
};

export type FaultName = keyof typeof table;
export const faults = Object.fromEntries(
  Object.entries<Fault>(table).map(([name, row]) => [name, { only: REPLICATED, ...row }]),
) as Readonly<Record<FaultName, Fault>>;
