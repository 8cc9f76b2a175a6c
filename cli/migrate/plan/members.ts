/** Compares a member of a DLedger group with the brokers that the survey has so far. */
import { type BrokerConfig, FAST_PORT_BELOW, peersOf } from '../../../broker/mod.ts';
import type { Survey } from './survey.ts';

/** The members of a DLedger group refuse each other if these settings differ. */
const SHARED_KEYS = ['brokerName', 'mappedFileSizeCommitLog'] as const;

export function judgeSharedKeys(survey: Survey, subject: string, config: BrokerConfig): void {
  const group = groupOf(config);
  if (group === undefined) return;
  const other = survey.brokers.find((broker) => groupOf(broker.config) === group)?.config;
  for (const key of SHARED_KEYS) {
    if (other === undefined || other[key] === config[key]) continue;
    const clash = `${key} is ${config[key]}, but ${other.dLegerSelfId} with the same dLegerPeers has ${other[key]}`;
    survey.add('blocks', subject, `${clash}: give all members of a DLedger group the same value`);
  }
}

/**
 * Checks whether another broker on the host uses this broker's `haListenPort`. Gantry needs that port
 * in DLedger mode, but RocketMQ does not.
 */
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

function groupOf(config: BrokerConfig): string | undefined {
  if (memberOf(config) === undefined) return undefined;
  const places = peersOf(config).map(({ place }) => `${hostOf(config, place.host)}:${place.port}`);
  return places.toSorted().join(';');
}

/** Adds `brokerIP1` to a loopback address, so that loopback addresses of two machines differ. */
function hostOf({ brokerIP1 }: BrokerConfig, host: string): string {
  return host === 'localhost' || host.startsWith('127.') ? `${host} of ${brokerIP1}` : host;
}

/** A DLedger member's host and ports. Undefined for other brokers, whose settings name no host. */
function memberOf(config: BrokerConfig) {
  const { brokerName, dLegerSelfId, enableDLegerCommitLog, haListenPort, listenPort } = config;
  const place = peersOf(config).find(({ id }) => id === dLegerSelfId)?.place;
  if (!enableDLegerCommitLog || place === undefined) return undefined;
  const ports = [listenPort, listenPort - FAST_PORT_BELOW, haListenPort, place.port];
  return {
    name: `${dLegerSelfId} of ${brokerName}`,
    host: hostOf(config, place.host),
    haListenPort,
    ports,
  };
}
