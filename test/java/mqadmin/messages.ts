/** Commands about messages. */
import type { Row } from './row.ts';

const LAST_ORDER = ['Keys: [order-4]', 'Tags: [TagA]', 'Queue Offset: 4'];

export const messageCommands: readonly Row[] = [
  {
    command: 'queryMsgById -t Orders -i {offsetId} -f UTF-8',
    shows: [...LAST_ORDER, 'Message Body: order 4', 'consumerGroup=late, trackType=NOT_ONLINE'],
  },
  {
    command: 'queryMsgById -t Orders -i {uniqueId}',
    shows: [...LAST_ORDER, 'OffsetID: {offsetId}', 'consumerGroup=readers, trackType=CONSUMED'],
    unlikeJava: 'Java 5.3.3 names the topic in place of the groups that are connected',
  },
  {
    command: 'queryMsgById -t Orders -i {offsetId} -g readers -d {clientId}',
    shows: ['consumeResult=CR_SUCCESS'],
  },
  {
    command: 'queryMsgById -t Notes -i {noteId} -s true',
    shows: ['prepare resend msg. originalMsgId={noteId}SendResult [sendStatus=SEND_OK'],
  },
  { command: 'queryMsgByKey -t Orders -k order-4', shows: ['{uniqueId} {queueId} 4'] },
  { command: 'queryMsgByUniqueKey -t Orders -i {uniqueId}', shows: LAST_ORDER },
  {
    command: 'queryMsgByUniqueKey -t Orders -i {uniqueId} -g readers -d {clientId}',
    shows: ['consumeResult=CR_SUCCESS'],
  },
  {
    command: 'queryMsgByOffset -t Orders -b {brokerName} -i {queueId} -o 4',
    shows: [...LAST_ORDER, 'OffsetID: {offsetId}'],
  },
  { command: 'queryMsgTraceById -i {uniqueId}', shows: ['Pub shop _ 20', 'success'] },
  {
    command: 'printMsg -t Orders -d true',
    shows: ['minOffset=0, maxOffset=5', 'BODY: order 0', 'BODY: order 4'],
  },
  {
    command: 'printMsg -t Orders -s TagB',
    shows: ['minOffset=0, maxOffset=5, MessageQueue [topic=Orders'],
  },
  {
    command: 'printMsgByQueue -t Orders -a broker-a -i 0 -p true -d true -f true',
    shows: ['BODY: order 3', 'Tag: TagA Count: 5'],
  },
  {
    command: 'consumeMessage -t Orders -b broker-b -i 1 -o 3 -c 2',
    shows: ['Consume ok', 'queueOffset=3', 'queueOffset=4'],
  },
  {
    command: 'consumeMessage -t Orders -s {begin} -e {end}',
    shows: ['Consume ok', 'BODY: order 0', 'BODY: order 4'],
  },
  {
    command: 'queryCq -t Orders -q 0 -i 1 -c 2 -b {master}',
    shows: ['max: 5, min: 0', 'idx: 1', 'idx: 2', 'physicOffset='],
  },
  {
    command: 'queryCq -t Orders -q 0 -i 0 -c 1 -b {master} -g readers',
    shows: ['"subString":"*"', 'idx: 0'],
  },
  {
    command: 'sendMessage -t Later -p sent -k typed -c TagC -b broker-b -i 0',
    shows: ['broker-b 0 SEND_OK _'],
  },
  { command: 'queryMsgByKey -t Later -k typed', shows: ['_ 0 0'] },
  {
    command: 'queryMsgByKey -t Orders -p T -k TagA',
    shows: ['@Orders@T@TagA@{uniqueId}@'],
    isNewer: true,
  },
  {
    command: 'queryMsgByKey -t Orders -p T -k TagA -l 3600000@Orders@T@TagA@{uniqueId}@1',
    shows: ['query message by key finished, but no message'],
    isNewer: true,
    unlikeJava: 'Java pages only with an index in RocksDB',
  },
  { command: 'sendMsgStatus -b broker-a -c 2 -s 10', shows: ['SendResult [sendStatus=SEND_OK'] },
  { command: 'checkMsgSendRT -t Later -a 4 -s 10', shows: ['broker-a 0 true', 'Avg RT: _'] },
];
