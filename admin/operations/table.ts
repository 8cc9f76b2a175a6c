/** The table of all operations. A row's key is the name of its action in the dashboard's API. */
import { accessOperations } from './access.ts';
import { brokerOperations } from './brokers.ts';
import { groupOperations } from './groups.ts';
import { messageOperations } from './messages.ts';
import { offsetOperations } from './offsets.ts';
import { topicOperations } from './topics.ts';
import { userOperations } from './users.ts';

export const operations = {
  ...topicOperations,
  ...groupOperations,
  ...offsetOperations,
  ...messageOperations,
  ...brokerOperations,
  ...userOperations,
  ...accessOperations,
};
