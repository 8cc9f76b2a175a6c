/** The properties that the broker adds to every message, encoded. */
import type { BrokerConfig } from '../config.ts';

type Settings = Pick<BrokerConfig, 'brokerClusterName' | 'regionId' | 'traceOn'>;

export class AddedProperties {
  bytes: Buffer;

  constructor(settings: Settings) {
    this.bytes = encode(settings);
  }

  follow(settings: Settings): void {
    this.bytes = encode(settings);
  }
}

function encode({ regionId, traceOn, brokerClusterName }: Settings): Buffer {
  const added = { MSG_REGION: regionId, TRACE_ON: String(traceOn), CLUSTER: brokerClusterName };
  const texts = Object.entries(added).map(([name, value]) => `${name}\u0001${value}\u0002`);
  return Buffer.from(texts.join(''));
}
