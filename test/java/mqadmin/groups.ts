/** Commands about consumer groups, their offsets and all clients. */
import { CLIENT_VERSION, type Row } from './row.ts';

const EXPONENTIAL =
  '{"type":"EXPONENTIAL","exponentialRetryPolicy":{"initial":2000,"max":60000,"multiplier":3}}';
const CUSTOMIZED = '{"type":"CUSTOMIZED","customizedRetryPolicy":{"next":[1000,5000,10000]}}';

export const groupCommands: readonly Row[] = [
  {
    command: 'consumerProgress',
    shows: [
      `readers 1 ${CLIENT_VERSION} PUSH CLUSTERING _ 0`,
      `failing 1 ${CLIENT_VERSION} PUSH CLUSTERING`,
    ],
  },
  {
    command: 'consumerProgress -g readers -t Orders',
    shows: ['Orders broker-a 0 5 5 0 0 20', 'Orders broker-b 1 5 5 0 0 20', 'Diff Total: 0'],
  },
  {
    command: 'consumerProgress -g late -t Orders',
    shows: ['Orders broker-a 0 5 2 3 0 20', 'Orders broker-b 1 5 2 3 0 20', 'Diff Total: 12'],
  },
  {
    command: 'consumerProgress -g readers -t Orders -s true',
    shows: ['#Client IP', 'Orders broker-a 0 5 5 {clientIp} 0 0 20'],
  },
  {
    command: 'consumerConnection -g readers',
    shows: [
      `{clientId} _ JAVA ${CLIENT_VERSION}`,
      'Orders *',
      'ConsumeFromWhere: CONSUME_FROM_FIRST_OFFSET',
    ],
  },
  {
    command: 'consumerStatus -g readers',
    shows: [
      `1 {clientId} ${CLIENT_VERSION}`,
      'Same subscription in the same group',
      'Rebalance OK',
    ],
  },
  {
    command: 'consumerStatus -g readers -i {clientId} -s',
    shows: ['#Consumer Subscription#', 'Orders', '#Consumer Offset#', '#Consumer jstack#'],
  },
  { command: 'producerConnection -g shop -t Orders', shows: [`0001 _ _ JAVA ${CLIENT_VERSION}`] },
  { command: 'producer -b {master}', shows: ['producer group (shop) instance : clientId='] },
  {
    command: 'brokerConsumeStats -b {master}',
    shows: ['Orders late broker-a 0 5 2 3 20', 'Orders readers broker-a 0 5 5 0 20'],
  },
  {
    command: 'updateSubGroup -b {master} -g made -r 7 -q 2 -o true',
    shows: ['create subscription group to {master} success.', 'retryMaxTimes=7'],
  },
  {
    command: `updateSubGroup -c DefaultCluster -g exponential -p ${EXPONENTIAL}`,
    shows: ['create subscription group to {other} success.'],
  },
  {
    command: `updateSubGroup -c DefaultCluster -g customized -p ${CUSTOMIZED}`,
    shows: ['create subscription group to {other} success.'],
  },
  {
    command: 'updateSubGroupList -c DefaultCluster -f {folder}/groups.json',
    shows: ['submit batch of subscription group config to {other} success'],
  },
  {
    command: 'getConsumerConfig -g made',
    shows: ['retryMaxTimes = 7', 'retryQueueNums = 2', 'consumeMessageOrderly = true'],
  },
  {
    command: 'getConsumerConfig -g exponential',
    shows: ['type=EXPONENTIAL', 'ExponentialRetryPolicy{initial=2000, max=60000, multiplier=3}'],
  },
  {
    command: 'getConsumerConfig -g customized',
    shows: ['type=CUSTOMIZED', 'CustomizedRetryPolicy{next=[1000, 5000, 10000]}'],
  },
  { command: 'getConsumerConfig -g listed', shows: ['retryMaxTimes = 3'] },
  {
    command: 'cloneGroupOffset -s late -d listed -t Orders',
    shows: ['clone group offset success. srcGroup[late], destGroup=[listed], topic[Orders]'],
  },
  { command: 'consumerProgress -g listed -t Orders', shows: ['Consume Diff Total: 12'] },
  {
    command: 'resetOffsetByTime -g late -t Orders -s {begin}',
    shows: [
      'start reset consumer offset by specified, group[late]',
      'broker-a 0 0',
      'broker-b 1 0',
    ],
  },
  { command: 'consumerProgress -g late -t Orders', shows: ['Consume Diff Total: 20'] },
  {
    command: 'resetOffsetByTime -g late -t Orders -s now -b {master} -q 1 -o 4',
    shows: ['reset consumer offset to 4'],
  },
  { command: 'consumerProgress -g late -t Orders', shows: ['Orders broker-a 1 5 4 1 0'] },
  {
    command: 'skipAccumulatedMessage -g late -t Orders',
    shows: ['broker-a 0 5', 'broker-b 1 5'],
  },
  { command: 'consumerProgress -g late -t Orders', shows: ['Consume Diff Total: 0'] },
  {
    command: 'setConsumeMode -b {master} -t Orders -g late -m POP',
    shows: ['set consume mode to {master} success'],
  },
  { command: 'exportPopRecord -b {master}', shows: ['Export broker records, brokerName=broker-a'] },
  {
    command: 'deleteSubGroup -c DefaultCluster -g late -r true',
    shows: ['delete subscription group [late] from broker [{other}] in cluster [DefaultCluster]'],
  },
];
