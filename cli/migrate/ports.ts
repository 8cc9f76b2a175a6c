/** RocketMQ's DLedger mode leaves `haListenPort` unused, so a neighbour may have it. Gantry needs it. */
import { type BrokerConfig, FAST_PORT_BELOW, peersOf } from '../../broker/mod.ts';
import type { Survey } from './survey.ts';

/** Call it before the broker is added to the survey. */
export function judgePorts(survey: Survey, subject: string, config: BrokerConfig): void {
  const own = memberOf(config);
  for (const broker of survey.brokers) {
    const other = memberOf(broker.config);
    if (own === undefined || other?.host !== own.host || other.name === own.name) continue;
    for (const [one, neighbour] of [
      [own, other],
      [other, own],
    ] as const) {
      if (!neighbour.ports.includes(one.haListenPort)) continue;
      const clash = `haListenPort of ${one.name} is ${one.haListenPort}, which ${neighbour.name} uses on the same host`;
      survey.add('blocks', subject, `${clash}: set it to a free port`);
    }
  }
}

/** Only a member of a DLedger group says in its settings on which host it runs. */
function memberOf(config: BrokerConfig) {
  const { brokerName, dLegerSelfId, enableDLegerCommitLog, haListenPort, listenPort } = config;
  const place = peersOf(config).find(({ id }) => id === dLegerSelfId)?.place;
  if (!enableDLegerCommitLog || place === undefined) return undefined;
  const ports = [listenPort, listenPort - FAST_PORT_BELOW, haListenPort, place.port];
  return { name: `${dLegerSelfId} of ${brokerName}`, host: place.host, haListenPort, ports };
}
