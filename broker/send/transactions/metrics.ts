/** The metrics of transactions. */
import { counter, gauge, histogram } from '../../../runtime/metrics/mod.ts';

export const transactionMetrics = {
  rocketmq_half_messages: gauge('Messages of open transactions.', ['topic']),
  gantry_transactions_given_up: gauge(
    'Transactions that are given up, and wait for a decision. They are dropped after 30 days.',
    ['topic'],
  ),
  gantry_transaction_oldest_open_seconds: gauge(
    'The age of the oldest open transaction that is not given up; 0 if there is none.',
    ['topic'],
  ),
  rocketmq_commit_messages_total: counter('Transactions committed.', ['topic']),
  rocketmq_rollback_messages_total: counter('Transactions rolled back.', ['topic']),
  rocketmq_finish_message_latency_milliseconds: histogram(
    'Seconds from the creation of a message to the commit of its transaction. The name says milliseconds, as in RocketMQ.',
    [5, 60, 600, 3600, 43_200, 86_400],
    ['topic'],
  ),
};
