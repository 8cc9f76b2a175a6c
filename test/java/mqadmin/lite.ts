/** Commands about lite topics. */
import { Wire } from '../../processes/wire.ts';
import { createLiteTopic, LITE_CLIENT, subscribeLite } from '../lite.ts';
import { send } from '../pending.ts';
import type { Row } from './row.ts';

/** Three messages in the lite topic `chat`, which has a subscriber, and one in `other`. */
export async function fillLiteTopics(master: string): Promise<void> {
  using wire = await Wire.connect(master);
  await createLiteTopic(wire, 'Chats');
  for (const name of ['chat', 'chat', 'chat', 'other']) {
    await send(wire, 'Chats', { __LITE_TOPIC: name });
  }
  await subscribeLite(wire, 'Chats', 'chat');
}

const unread = 'it counts only the lite topics in which the group has an offset';
const rows: readonly Row[] = [
  {
    command: 'getBrokerLiteInfo -b {master} -d',
    shows: [
      '{master} default _ 2 1 0',
      'Topic Meta: {"Chats":60}',
      'Group Meta: {"Chats":["Chats"]}',
    ],
  },
  { command: 'getParentTopicInfo -p Chats', shows: ['broker-a 60 2 2 [Chats]'] },
  {
    command: 'getLiteTopicInfo -p Chats -l chat -s',
    shows: ['[%LMQ%$Chats$chat]', 'broker-a 0 3 _ _ true 1', LITE_CLIENT],
  },
  {
    command: `getLiteClientInfo -p Chats -g Chats -c ${LITE_CLIENT} -s`,
    shows: ['broker-a 1', 'Lite Topics: [%LMQ%$Chats$chat]'],
  },
  {
    command: 'getLiteGroupInfo -p Chats -g Chats',
    shows: ['Total Lag Count: 3', '1 chat 3'],
    unlikeJava: unread,
  },
  {
    command: 'getLiteGroupInfo -p Chats -g Chats -l chat',
    shows: ['broker-a 3 0 3'],
    unlikeJava: unread,
  },
  { command: 'triggerLiteDispatch -p Chats -g Chats', shows: ['broker-a dispatched'] },
];

export const liteCommands: readonly Row[] = rows.map((row) => ({ ...row, isNewer: true }));
