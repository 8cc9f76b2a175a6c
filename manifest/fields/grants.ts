/** Grants open a topic to a tenant that does not own it. */
import Type from 'typebox';
import { block } from '../schema/block.ts';
import { dnsLabel, listMap, oneOf } from '../schema/scalars.ts';
import { remotingName, TOPIC_NAME_LENGTH_MAX } from './remoting-names.ts';

const actions = () =>
  Type.Array(oneOf(['Pub', 'Sub', 'Get']), {
    minItems: 1,
    maxItems: 3,
    uniqueItems: true,
    description: "What the rules of the tenant's users may allow on the topic.",
  });

export const grantsOfTopic = () =>
  Type.Optional(
    listMap(
      block({ tenant: dnsLabel({ description: 'Its name on the brokers.' }), actions: actions() }),
      ['tenant'],
      { maxItems: 100, description: "Other tenants that may use it. Only for a tenant's topic." },
    ),
  );

export const grantsOfTenant = () =>
  listMap(
    block({
      topic: remotingName(TOPIC_NAME_LENGTH_MAX, 'Its name among clients.'),
      actions: actions(),
    }),
    ['topic'],
    {
      default: [],
      maxItems: 100,
      description: 'Topics of no tenant that it may use, such as RMQ_SYS_TRACE_TOPIC.',
    },
  );
