/** Options of tiered storage for real brokers in tests and benchmarks. */
import { join } from 'node:path';
import { BUCKET, type Seaweed } from './seaweed.ts';

/** The options with which a broker keeps its old messages in the bucket of the tests. */
export function tierOptions({ credentialsPath }: Seaweed, endpoint: string) {
  return {
    tierEndpoint: endpoint,
    tierBucket: BUCKET,
    tierCredentialsPath: credentialsPath,
    tierTrustCertPath: join(credentialsPath, 'ca.crt'),
    tierId: 'first',
    tierRetentionHours: 72,
  };
}

/** With these options, a file leaves the disk as soon as it is in the bucket. */
export const NO_LOCAL_HISTORY = {
  fileReservedTime: 0,
  deleteWhen: Array.from({ length: 24 }, (_, hour) => String(hour).padStart(2, '0')).join(';'),
  cleanResourceInterval: 200,
  flushConsumerOffsetInterval: 1000,
} as const;
