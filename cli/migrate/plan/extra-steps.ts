/** Finds the extra steps that a migration needs, even though Gantry's servers accept the settings. */
import type { BrokerConfig } from '../../../broker/mod.ts';
import type { Survey } from './survey.ts';

export const USERS =
  'Gantry cannot read those of RocketMQ, and refuses their clients: run `gantry admin user export` while RocketMQ runs, and `user import` afterwards';

const CONTROLLERS =
  "Gantry's cannot read the data of RocketMQ's, or form a group with them. If yours are RocketMQ's, move them after all brokers, and together. That includes the name servers in which they run";

export function addBrokerSteps(survey: Survey, subject: string, config: BrokerConfig): void {
  const { authenticationEnabled, enableDLegerCommitLog, haListenPort, listenPort } = config;
  if (authenticationEnabled) survey.add('differs', 'users', USERS);
  if (config.enableControllerMode) addControllerSteps(survey);
  if (enableDLegerCommitLog) {
    const ports = `the ports ${listenPort} and ${haListenPort} of its host in dLegerPeers`;
    survey.add('differs', subject, `the other brokers of its group must also reach ${ports}`);
  }
}

export function addControllerSteps(survey: Survey): void {
  survey.add('differs', 'controllers', CONTROLLERS);
}
