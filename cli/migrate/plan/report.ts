/** The result of a check: the findings, and each broker group with the guide for migrating it. */

import { peersOf } from '../../../broker/mod.ts';
import type { Survey, SurveyedBroker } from './survey.ts';

export function reportOf(survey: Survey) {
  const { findings } = survey;
  return {
    isBlocked: findings.some(({ verdict }) => verdict === 'blocks'),
    groups: groupsOf(survey).map(({ name, topology, replicas }) => {
      return { name, topology, replicas, guide: `${GUIDE}#${TOPOLOGIES[topology]}` };
    }),
    topics: survey.topics.size,
    consumerGroups: survey.consumerGroups.size,
    findings,
  };
}

export type Report = ReturnType<typeof reportOf>;

export const GUIDE = 'docs/guides/moving-in.md';

/** The topologies, with the anchors of their sections in the guide. */
export const TOPOLOGIES = {
  'single broker': 'single-brokers',
  'master and slaves': 'a-master-with-slaves',
  'controller group': 'a-group-with-controllers',
  'DLedger group': 'a-dledger-group',
  'broker container': 'broker-containers',
} as const;

export interface BrokerGroup {
  readonly name: string;
  readonly topology: keyof typeof TOPOLOGIES;
  readonly replicas: number;
  /** The master's settings stand for the settings of the group. */
  readonly master: SurveyedBroker;
}

export function groupsOf({ brokers }: Survey): BrokerGroup[] {
  const byName = new Map<string, [SurveyedBroker, ...SurveyedBroker[]]>();
  for (const broker of brokers) {
    const { brokerName } = broker.config;
    byName.set(brokerName, [broker, ...(byName.get(brokerName) ?? [])]);
  }
  return Array.from(byName, ([name, members]) => {
    const master = members.findLast(({ config }) => config.brokerRole !== 'SLAVE') ?? members[0];
    const { config } = master;
    const hasSlave = config.brokerRole === 'SLAVE' && !config.enableControllerMode;
    const replicas = config.enableDLegerCommitLog
      ? peersOf(config).length
      : Math.max(members.length, config.totalReplicas, hasSlave ? 2 : 1);
    return { name, replicas, master, topology: topologyOf(master, replicas) };
  });
}

function topologyOf(
  { config, isInContainer }: SurveyedBroker,
  replicas: number,
): BrokerGroup['topology'] {
  // Check DLedger before the container, because a DLedger group cannot mix RocketMQ and Gantry.
  if (config.enableDLegerCommitLog) return 'DLedger group';
  if (isInContainer) return 'broker container';
  if (config.enableControllerMode) return 'controller group';
  return replicas > 1 ? 'master and slaves' : 'single broker';
}
