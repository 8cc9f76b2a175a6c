/** The forms of all actions. */
import { linkTo } from '../address.ts';
import type { BrokerGroup, Group, Topic, Users } from '../answers.ts';
import { may, tenantsOf } from '../api.ts';
import { overview } from '../live.ts';
import type { Options } from '../parts/filters.tsx';
import type { Field, Input } from '../parts/form.tsx';
import { t } from '../texts/language.ts';
import type { ActionForm } from './dialog.tsx';

const PERMISSIONS: Readonly<Record<number, string>> = { 2: 'w', 4: 'r', 6: 'rw' };

export const MESSAGE_TYPES = ['NORMAL', 'FIFO', 'DELAY', 'TRANSACTION', 'PRIORITY', 'LITE'];

export function formOf(
  action: string,
  title: string,
  fixed: Input,
  fields: readonly Field[] = [],
): ActionForm {
  return { action, title, fields, inputOf: (entered) => ({ ...fixed, ...entered }) };
}

/** Sends only the fields that the person has changed, because other fields may differ by broker. */
function editForm(
  action: string,
  title: string,
  fixed: Input,
  fields: readonly Field[],
): ActionForm {
  const isChanged = ([name, value]: [string, unknown]) =>
    fields.find((field) => field.name === name)?.value !== value;
  return {
    action,
    title,
    fields: [...fields, ...clusterFields()],
    inputOf: (entered) => ({
      ...fixed,
      ...Object.fromEntries(Object.entries(entered).filter(isChanged)),
    }),
  };
}

export function optionsOf(values: readonly string[]): Options {
  return values.map((value) => [value, value]);
}

function clusterFields(): Field[] {
  const clusters = [...new Set(overview.value?.brokerGroups.map(({ cluster }) => cluster))];
  return clusters.length > 1
    ? [{ name: 'cluster', label: t('Cluster'), type: optionsOf(clusters) }]
    : [];
}

function permissionOptions(): Options {
  return [
    ['rw', t('Read and write')],
    ['r', t('Read only')],
    ['w', t('Write only')],
  ];
}

function topicFields(present?: Topic['settings'][number]): Field[] {
  const { readQueues = 8, writeQueues = 8, perm = 6, order = false } = present ?? {};
  return [
    { name: 'writeQueues', label: t('Write queues'), type: 'number', value: writeQueues },
    { name: 'readQueues', label: t('Read queues'), type: 'number', value: readQueues },
    {
      name: 'perm',
      label: t('Permission'),
      type: permissionOptions(),
      value: PERMISSIONS[perm & 6] ?? '',
    },
    {
      name: 'order',
      label: t('Keep its queues in the routes while a broker is down'),
      type: 'flag',
      value: order,
    },
  ];
}

function retentionField(value?: number): Field {
  const hint = t('0: as long as the broker keeps other messages');
  return { name: 'retentionHours', label: t('Retention in hours'), type: 'number', value, hint };
}

function expirationField(value?: number): Field {
  const label = t('Minutes until an idle lite topic is removed');
  const hint = t('0: never');
  return { name: 'liteExpirationMinutes', label, type: 'number', value, hint };
}

function liteFields({ exclusive = false, wildcard = false } = {}): Field[] {
  return [
    {
      name: 'exclusive',
      label: t('One member for each lite topic'),
      type: 'flag',
      value: exclusive,
    },
    { name: 'wildcard', label: t('Consumes all lite topics'), type: 'flag', value: wildcard },
  ];
}

function groupFields(present?: Group['settings'][number]): Field[] {
  const {
    retries = 16,
    retryQueues = 1,
    consume = true,
    broadcast = true,
    order = false,
  } = present ?? {};
  return [
    { name: 'retries', label: t('Retries'), type: 'number', value: retries },
    { name: 'retryQueues', label: t('Retry queues'), type: 'number', value: retryQueues },
    { name: 'consume', label: t('May consume'), type: 'flag', value: consume },
    { name: 'broadcast', label: t('May broadcast'), type: 'flag', value: broadcast },
    { name: 'order', label: t('Consumes in order'), type: 'flag', value: order },
    {
      name: 'priorityFactor',
      label: t('Percentage of pops that follow priorities'),
      type: 'number',
      value: present?.priorityFactor,
      placeholder: '100',
    },
  ];
}

export function createTopic(): ActionForm {
  const brokers = optionsOf(overview.value?.brokerGroups.map(({ brokerName }) => brokerName) ?? []);
  return {
    ...formOf('create-topic', t('Create topic'), {}, [
      { name: 'topic', label: t('Name'), type: 'text', isNeeded: true },
      {
        name: 'messageType',
        label: t('Message type'),
        type: optionsOf(MESSAGE_TYPES),
        hint: t('With PRIORITY, each write queue is one level.'),
      },
      { ...expirationField(), onlyIf: ['messageType', 'LITE'] },
      ...clusterFields(),
      { name: 'broker', label: t('Broker group'), type: [['', t('All')], ...brokers] },
      ...topicFields(),
      { name: 'compacted', label: t('Keep the newest message of each key for ever'), type: 'flag' },
      retentionField(),
    ]),
    next: ({ topic }) => linkTo(['topics', String(topic)]),
  };
}

export function updateTopic(topic: string, { settings }: Topic): ActionForm {
  const [present] = settings;
  return editForm('update-topic', t('Change topic'), { topic }, [
    ...topicFields(present),
    ...(present?.isCompacted ? [] : [retentionField(present?.retentionHours ?? 0)]),
    ...(present?.messageType === 'LITE' ? [expirationField(present.liteExpirationMinutes)] : []),
  ]);
}

export function deleteTopic(topic: string): ActionForm {
  return {
    ...formOf('delete-topic', t('Delete topic'), { topic }, clusterFields()),
    next: () => linkTo(['topics']),
  };
}

export function sendMessage(
  topic: string,
  { queues = [], settings = [] }: Partial<Topic> = {},
): ActionForm {
  const priority: Field = { name: 'priority', label: t('Priority'), type: 'number' };
  const places = optionsOf(queues.map(({ brokerName, queueId }) => `${brokerName}:${queueId}`));
  return {
    action: 'send-message',
    title: t('Send message'),
    fields: [
      { name: 'body', label: t('Body'), type: 'lines', isNeeded: true },
      { name: 'tag', label: t('Tag'), type: 'text' },
      { name: 'keys', label: t('Keys'), type: 'words' },
      {
        name: 'properties',
        label: t('Properties'),
        type: 'lines',
        hint: t('One name=value in each line'),
      },
      { name: 'queue', label: t('Queue'), type: [['', t('Any')], ...places] },
      { name: 'messageGroup', label: t('Message group (FIFO)'), type: 'text' },
      ...(settings[0]?.messageType === 'PRIORITY' ? [priority] : []),
      { name: 'deliverAt', label: t('Deliver at'), type: 'time' },
    ],
    inputOf: ({ queue, properties, ...rest }) => {
      const [, brokerName, queueId] =
        /^(.*):(\d+)$/.exec((queue as string | undefined) ?? '') ?? [];
      const lines = (properties as string | undefined)
        ?.split('\n')
        .filter((line) => line.trim() !== '');
      const pairs = lines
        ?.map((line) => line.split('='))
        .map(([key = '', ...value]) => [key.trim(), value.join('=')]);
      return {
        ...rest,
        topic,
        brokerName,
        queueId: queueId && Number(queueId),
        properties: pairs && Object.fromEntries(pairs),
      };
    },
  };
}

export function createGroup(): ActionForm {
  const name: Field = { name: 'group', label: t('Name'), type: 'text', isNeeded: true };
  return {
    ...formOf('create-group', t('Create group'), {}, [
      name,
      ...clusterFields(),
      ...groupFields(),
      { name: 'liteParent', label: t('Consumes lite topics of'), type: 'text' },
      ...liteFields().map((field): Field => ({ ...field, onlyIf: ['liteParent'] })),
    ]),
    next: ({ group }) => linkTo(['groups', String(group)]),
  };
}

export function updateGroup(group: string, { settings }: Group): ActionForm {
  const [present] = settings;
  return editForm('update-group', t('Change group'), { group }, [
    ...groupFields(present),
    ...(present?.liteParent === undefined ? [] : liteFields(present)),
  ]);
}

export function deleteGroup(group: string): ActionForm {
  const clean: Field = {
    name: 'clean',
    label: t('Also delete its offsets, retries and dead letters'),
    type: 'flag',
  };
  return {
    ...formOf('delete-group', t('Delete group'), { group }, [...clusterFields(), clean]),
    next: () => linkTo(['groups']),
  };
}

export function startCanary(group: string, { canary }: Group): ActionForm {
  const rule = canary?.rule;
  return formOf('start-canary', rule ? t('Change canary') : t('Start canary'), { group }, [
    {
      name: 'messages',
      label: t('Messages of the canary'),
      type: 'text',
      value: rule?.messages,
      isNeeded: true,
      hint: t('An SQL92 expression'),
      placeholder: "version = 'v2'",
    },
    {
      name: 'consumers',
      label: t('Client ids of the canary contain'),
      type: 'text',
      value: rule?.consumers,
      isNeeded: true,
      hint: t('The pod name of a gRPC client, or the instanceName of a remoting client'),
    },
    {
      name: 'timeoutSeconds',
      label: t('Timeout in seconds'),
      type: 'number',
      value: rule?.timeoutSeconds ?? 30,
      hint: t('The stable version gets its messages when the canary is absent for this long'),
    },
    ...clusterFields(),
  ]);
}

export function endCanary(group: string): ActionForm {
  return formOf('end-canary', t('End canary'), { group }, clusterFields());
}

export function resetOffsets(group: string, topics: readonly string[]): ActionForm {
  const places: Options = [
    ['time', t('A time')],
    ['first', t('The first stored message')],
    ['last', t('The end: skip all waiting messages')],
  ];
  return {
    action: 'reset-offsets',
    title: t('Replay or skip'),
    fields: [
      {
        name: 'topic',
        label: t('Topic'),
        type: topics.length > 0 ? optionsOf(topics) : 'text',
        isNeeded: true,
      },
      { name: 'to', label: t('Move the group to'), type: places },
      {
        name: 'time',
        label: t('Time'),
        type: 'time',
        value: Date.now() - 3_600_000,
        isNeeded: true,
        onlyIf: ['to', 'time'],
      },
    ],
    inputOf: ({ topic, to, time }) => ({ group, topic, to: time ?? to }),
  };
}

export function resendAll(group: string): ActionForm {
  return formOf('resend-dead-letters', t('Resend dead letters'), { group }, [
    { name: 'topic', label: t('Original topic'), type: 'text', placeholder: t('All') },
    { name: 'from', label: t('From'), type: 'time' },
    { name: 'to', label: t('Until'), type: 'time' },
  ]);
}

export function changeMaster(
  action: 'hand-over' | 'force-election',
  { brokerName, replicas }: BrokerGroup,
): ActionForm {
  const others = replicas.filter(({ isMaster, error }) => !isMaster && error === null);
  const choices = others.map(({ id, address }) => [String(id), `${id} (${address})`] as const);
  return {
    action,
    title: action === 'hand-over' ? t('Hand over') : t('Force election'),
    fields: [{ name: 'to', label: t('New master'), type: [['', t('Any')], ...choices] }],
    inputOf: ({ to }) => ({ brokerName, to: to === undefined ? undefined : Number(to) }),
  };
}

export function changeSetting(brokers: Options, key: string, value: string): ActionForm {
  return formOf('change-setting', t('Change setting'), { key, value: '' }, [
    { name: 'value', label: key, type: 'text', value: value === '******' ? '' : value },
    { name: 'broker', label: t('Apply to'), type: brokers },
  ]);
}

export function createUser(): ActionForm {
  return formOf('create-user', t('Create user'), {}, [
    { name: 'user', label: t('Name'), type: 'text', isNeeded: true },
    { name: 'password', label: t('Password'), type: 'password' },
    ...userFields({}),
  ]);
}

/** Sends the type, the status and all changed fields. Clearing a text field removes its setting. */
export function updateUser(row: Users['users'][number]): ActionForm {
  const { user, status } = row;
  const fields: Field[] = [
    { name: 'password', label: t('New password'), type: 'password' },
    { name: 'status', label: t('State'), type: optionsOf(['enable', 'disable']), value: status },
    ...userFields(row),
  ];
  const inputOf = (entered: Input): Input => {
    const changed = fields.flatMap(({ name, type, value = '' }) => {
      const next = entered[name] ?? (type === 'flag' ? false : '');
      return next === value && name !== 'status' && name !== 'type' ? [] : [[name, next] as const];
    });
    return { user, ...Object.fromEntries(changed) };
  };
  return { action: 'update-user', title: t('Change user'), fields, inputOf };
}

function userFields(row: Partial<Users['users'][number]>): Field[] {
  const types = optionsOf(may('admin') ? ['Normal', 'Super'] : ['Normal']);
  const tenants = may('admin') ? 'text' : optionsOf(row.tenant ? [row.tenant] : tenantsOf('admin'));
  return [
    { name: 'type', label: t('Type'), type: types, value: row.type },
    { name: 'tenant', label: t('Tenant'), type: tenants, value: row.tenant },
    {
      name: 'isTenantAdmin',
      label: t('Administrator'),
      type: 'flag',
      value: row.isTenantAdmin === true,
      onlyIf: ['tenant'],
    },
    {
      name: 'tokenSubject',
      label: t('Subject of its token'),
      type: 'text',
      value: row.tokenSubject,
      placeholder: 'issuer:subject',
    },
    {
      name: 'certificateSubject',
      label: t('Subject of its certificate'),
      type: 'text',
      value: row.certificateSubject,
      placeholder: 'CN=shop,O=acme',
    },
  ];
}

export function putGrant(): ActionForm {
  return formOf('put-grant', t('Grant a topic'), {}, [
    { name: 'topic', label: t('Topic'), type: 'text', isNeeded: true },
    { name: 'tenant', label: t('To tenant'), type: 'text', isNeeded: true },
    {
      name: 'actions',
      label: t('Operations'),
      type: 'words',
      isNeeded: true,
      hint: 'Pub, Sub, Get',
    },
  ]);
}

export function putRule(users: readonly string[]): ActionForm {
  return formOf('put-rule', t('Add rule'), {}, [
    { name: 'user', label: t('User'), type: optionsOf(users), isNeeded: true },
    { name: 'decision', label: t('Decision'), type: optionsOf(['Allow', 'Deny']) },
    {
      name: 'resource',
      label: t('Resource'),
      type: 'text',
      isNeeded: true,
      placeholder: 'Topic:orders',
    },
    {
      name: 'actions',
      label: t('Operations'),
      type: 'words',
      isNeeded: true,
      hint: 'Pub, Sub, Create, Update, Delete, Get, List, All',
    },
    { name: 'sourceIps', label: t('Source addresses'), type: 'words', placeholder: t('Any') },
  ]);
}
