/**
 * Values for fields that the schema leaves open, by the end of the field's name. The harmless value
 * comes first, then one that only the API server recognizes as wrong when it creates a pod with it.
 */

/** Stands for the address of a server of the test that closes every connection. */
export const NOBODY = 'nobody.invalid:9876';

const UNKNOWN = { other: '1' };

const ofPods: Readonly<Record<string, readonly unknown[]>> = {
  resources: [{ requests: { cpu: '10m' } }, { requests: { cpu: 'much' } }, UNKNOWN],
  env: [[{ name: 'OTHER', value: '1' }], [UNKNOWN]],
  nodeSelector: [{ 'kubernetes.io/hostname': 'node1' }, UNKNOWN],
  affinity: [{ nodeAffinity: {} }, UNKNOWN],
  tolerations: [[{ key: 'other', operator: 'Exists' }], [UNKNOWN]],
  topologySpreadConstraints: [
    [
      {
        maxSkew: 1,
        topologyKey: 'kubernetes.io/hostname',
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector: { matchLabels: { other: '1' } },
      },
    ],
    [UNKNOWN],
  ],
  volumes: [[{ name: 'other', emptyDir: {} }], [UNKNOWN]],
  volumeMounts: [[{ name: 'tmp', mountPath: '/other' }], [UNKNOWN]],
  sidecars: [[UNKNOWN]],
  securityContext: [{ fsGroupChangePolicy: 'Always' }, UNKNOWN],
  containerSecurityContext: [{ runAsNonRoot: true }, UNKNOWN],
};

const others: Readonly<Record<string, readonly unknown[]>> = {
  config: [{ waitTimeMillsInSendQueue: '300' }, UNKNOWN],
  // `ref` has to go if there are `addresses`.
  nameServers: [{ addresses: [NOBODY] }],
  'overrides.pod': [{ spec: { terminationGracePeriodSeconds: 7 } }, { spec: UNKNOWN }],
  endpoint: [`http://${NOBODY}`],
  trustedProxies: [['10.244.0.0/16', 'fd00::/64']],
  roleArn: ['arn:aws:iam::1:role/other'],
  'monitoring.alerts': [{ GantryConsumerLag: { threshold: 60 } }],
  version: ['1.2.3'],
  image: ['gantry:other', 'other'],
};

/** Undefined if the schema is specific enough. */
export function samplesOf(field: string): readonly unknown[] | undefined {
  const pod = /(?:^|\.)pod\.(\w+)$/.exec(field)?.[1];
  if (pod !== undefined && !field.includes('overrides.')) return ofPods[pod];
  const rows = Object.entries(others);
  return rows.find(([end]) => field === end || field.endsWith(`.${end}`))?.[1];
}
