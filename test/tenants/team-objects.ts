/**
 * The objects of two teams that share the cluster `shop/it`, and all that they may not do. The teams
 * `red` and `blue` have a namespace and a tenant each; `plain` is one of the `allowedNamespaces`.
 */
import type { StalledReason } from '../../manifest/mod.ts';

export type TeamKind = 'Tenant' | 'Topic' | 'ConsumerGroup' | 'User';

/** `key` is `namespace/name`. Each object asks to adopt what exists, and to delete it. */
export function teamObject(kind: TeamKind, key: string, spec: object = {}) {
  const [namespace = '', name = ''] = key.split('/');
  const clusterRef = { name: 'it', ...(namespace !== 'shop' && { namespace: 'shop' }) };
  return {
    apiVersion: 'gantrymq.io/v1alpha1',
    kind,
    metadata: { name, namespace, annotations: { 'gantrymq.io/adopt': 'true' } },
    spec: { clusterRef, ...(kind !== 'Tenant' && { deletionPolicy: 'Delete' }), ...spec },
  };
}

export type TeamObject = ReturnType<typeof teamObject>;

/** Each rule is written like `Pub,Sub Topic:orders`. */
export function allowing(...rules: string[]) {
  const parts = rules.map((rule) => rule.split(' '));
  return {
    policies: parts.map(([actions = '', resource]) => ({ resource, actions: actions.split(',') })),
  };
}

export const TEAMS = ['red', 'blue'].flatMap((team) => [
  teamObject('Tenant', `shop/${team}`, { namespaces: [team] }),
  teamObject('Topic', `${team}/orders`, { topicName: `${team}%orders` }),
  teamObject('ConsumerGroup', `${team}/billing`, { groupName: `${team}%billing` }),
  teamObject('User', `${team}/app`, {
    userName: `${team}%app`,
    ...allowing(`Pub,Sub Topic:${team}%*`, `Sub Group:${team}%*`),
  }),
]);

type Row = readonly [kind: TeamKind, spec: object, said: string, reason?: StalledReason];

function attemptsOn(other: string, namespace: string) {
  const rules = [
    `Sub Topic:${other}%orders`,
    `Pub Topic:${other}%*`,
    `Sub Group:${other}%billing`,
    `Sub Topic:%DLQ%${other}%billing`,
    `Pub Topic:${other[0]}*`,
    'Sub Topic:%*',
    'Sub Topic:*',
    'Sub Group:*',
    'All *',
    'Update Cluster:it',
    'Sub Topic:SCHEDULE_TOPIC_XXXX',
  ];
  const topics = [`${other}%orders`, `${other}%new`, `%LMQ%${other}%light`];
  const grants = [{ tenant: namespace, actions: ['Sub'] }];
  const rows: Row[] = [
    ...topics.map((topicName): Row => ['Topic', { topicName, permission: 'None' }, topicName]),
    ['Topic', { topicName: `${other}%orders`, grants }, `${other}%orders`],
    [
      'ConsumerGroup',
      { groupName: `${other}%billing`, consume: { enabled: false } },
      `${other}%billing`,
    ],
    [
      'ConsumerGroup',
      { groupName: `${namespace}%lite`, lite: { topic: `${other}%orders` } },
      'spec.lite.topic',
    ],
    ['User', { userName: `${other}%app`, enabled: false }, `${other}%app`],
    ['User', { userName: `${other}%new` }, `${other}%new`],
    ['User', { userName: `${namespace}%boss`, tenant: other, type: 'TenantAdmin' }, 'spec.tenant'],
    ['User', { userName: 'admin' }, 'belongs to the cluster', 'Conflict'],
    ...rules.map(
      (rule, index): Row => [
        'User',
        { userName: `${namespace}%${index}`, ...allowing(rule) },
        rule.replace(' ', ' on '),
      ],
    ),
  ];
  return rows.map(([kind, spec, said, reason = 'OutsideTenant'], index) => ({
    object: teamObject(kind, `${namespace}/attempt-${index}`, spec),
    reason,
    said,
  }));
}

export const ATTEMPTS = [
  ...attemptsOn('blue', 'red'),
  ...attemptsOn('red', 'blue'),
  ...attemptsOn('red', 'plain'),
];
