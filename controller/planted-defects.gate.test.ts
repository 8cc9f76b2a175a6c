/** Each rule that controllers must keep is broken once. */
import { expect, test } from 'vitest';
import { Failure } from '../protocol/mod.ts';
import { replace } from '../test/planted-defects.ts';
import { liveWholeLife } from '../test/simulation/life/life.ts';
import { BrokerGroups } from './broker-groups.ts';
import type { BrokerGroup, Command } from './commands.ts';
import { MasterElection } from './master-election.ts';

interface Defect {
  readonly defect: string;
  /** What a life says of it. */
  readonly found: string;
  /** A seed that finds it. Changes elsewhere may move the defect to a later one. */
  readonly seed: number;
  /** Returns what removes the defect. */
  readonly plant: () => Disposable;
}

const ATTEMPTS = 30;

const defects: readonly Defect[] = [
  {
    defect: 'controllers forget whom they gave an id',
    found: 'an id stays with its broker',
    seed: 1,
    plant: afterwards('elect-master', (group) => ({
      ...group,
      replicas: new Map([...group.replicas].map(([id, it]) => [id, { ...it, checkCode: '?' }])),
    })),
  },
  {
    defect: 'a new master is not in sync itself',
    found: 'the master is in sync',
    seed: 1,
    plant: afterwards('elect-master', (group) => ({ ...group, syncStateSet: [] })),
  },
  {
    defect: 'an election does not begin an epoch',
    found: 'an epoch has one master',
    seed: 5,
    plant: afterwards('elect-master', (group, { masterEpoch }) => ({
      ...group,
      masterEpoch: Math.max(1, masterEpoch),
    })),
  },
  {
    defect: 'an election takes epochs back',
    found: 'epochs never fall',
    seed: 3,
    plant: afterwards('elect-master', (group) => ({ ...group, syncStateSetEpoch: 0 })),
  },
  {
    defect: 'controllers decide by more than the command',
    found: 'controllers with the same epochs know the same',
    seed: 1,
    plant: () => {
      let count = 0;
      return afterwards('elect-master', (group) => ({ ...group, nextBrokerId: count++ }))();
    },
  },
  {
    defect: 'a replica that is not in sync is elected',
    found: 'a new master was in sync',
    seed: 7,
    plant: () =>
      replace(MasterElection.prototype, 'choose', (choose) => (situation, occasion) => {
        const choice = choose(situation, occasion);
        const isNone = choice instanceof Failure && choice.name === 'MasterNotAvailable';
        const [master] = situation.alive;
        return isNone && master !== undefined ? { master, acceptsLoss: true } : choice;
      }),
  },
  {
    defect: 'a broker gets an id that another one has',
    found: 'two brokers never have the same id',
    seed: 2,
    plant: beforehand('apply-broker-id', (command, group) => ({
      ...command,
      checkCode: group.replicas.get(command.brokerId)?.checkCode ?? command.checkCode,
    })),
  },
];

test.each(defects)('a life finds: $defect', async ({ defect, found, plant, seed: known }) => {
  using _ = plant();
  let violation = '';
  for (let seed = known; seed < known + ATTEMPTS && !violation.includes(found); seed++) {
    const life = await liveWholeLife(seed, ['many faults at once'], { features: [] });
    violation = life.violation ?? '';
    if (seed !== known) console.log(`Seed ${seed}, ${defect}: ${violation}`);
  }
  expect(violation).toContain(found);
});

/** Controllers carry out another command than they agreed on. */
function beforehand<K extends Command['kind']>(
  kind: K,
  change: (command: Command<K>, group: BrokerGroup) => Command,
): () => Disposable {
  return () =>
    replace(BrokerGroups.prototype, 'apply', (apply, groups) => (command) => {
      const group = groups.find(command.brokerName);
      if (command.kind !== kind || group === undefined) return apply(command);
      return apply(change(command as never, group));
    });
}

/** Controllers keep another state than a command gives. */
function afterwards(
  kind: Command['kind'],
  change: (group: BrokerGroup, before: BrokerGroup) => BrokerGroup,
): () => Disposable {
  return () =>
    replace(BrokerGroups.prototype, 'apply', (apply, groups) => (command) => {
      const before = groups.find(command.brokerName);
      const outcome = apply(command);
      if (command.kind !== kind || before === undefined || outcome instanceof Failure) {
        return outcome;
      }
      const all = groups.all.map((group) => {
        const kept = group === outcome ? change(group, before) : group;
        return { ...kept, replicas: [...kept.replicas] };
      });
      groups.load(Buffer.from(JSON.stringify(all)));
      return groups.find(command.brokerName) ?? outcome;
    });
}
