/** The metrics of a broker, with RocketMQ's names and labels, so that its dashboards work. */

import { accessMetrics } from '../access/mod.ts';
import { counter, gauge, histogram, internalErrorMetrics, type Meter } from '../metrics/mod.ts';
import { limitMetrics, refusalMetrics, requestMetrics } from '../remoting/mod.ts';
import { SPANS_DOC } from '../telemetry/mod.ts';

const message = ['topic', 'message_type', 'is_system'] as const;
const delivered = ['topic', 'consumer_group', 'is_system'] as const;
const lag = ['consumer_group', 'topic', 'is_retry', 'is_system'] as const;
const popped = ['topic', 'consumer_group'] as const;
const creation = [10, 100, 1000, 3000, 5000];
const storage = ['storage_type', 'storage_medium'] as const;
const replicated = ['broker_group'] as const;
const timed = [...storage, 'topic'] as const;

export const brokerMetrics = {
  rocketmq_broker_permission: gauge(
    'Permission of clients on this broker: 2 write, 4 read, 6 both.',
  ),
  rocketmq_topic_number: gauge('Number of topics.'),
  rocketmq_consumer_group_number: gauge('Number of consumer groups.'),
  rocketmq_processor_watermark: gauge('Requests that wait, such as sends for the disk.', [
    'processor',
  ]),
  gantry_light_queues: gauge('Number of light queues, lite topics included.'),
  gantry_lite_subscriptions: gauge('Subscriptions to lite topics, of all clients together.'),
  gantry_held_pulls: gauge('Pulls of consumers that wait for new messages.'),
  rocketmq_messages_in_total: counter('Messages stored.', message),
  rocketmq_throughput_in_total: counter('Bytes of messages stored.', message),
  rocketmq_messages_out_total: counter('Messages delivered.', delivered),
  rocketmq_throughput_out_total: counter('Bytes of messages delivered.', delivered),
  rocketmq_send_to_dlq_messages_total: counter(
    'Messages that failed all retries and were moved to the dead letters of their group.',
    ['consumer_group', 'topic', 'is_system'],
  ),
  gantry_dead_letters_waiting: gauge(
    'Dead letters that nobody has resent or consumed. Only the master shows it. Of the letters after the oldest one that waits, only 63 are checked.',
    ['consumer_group'],
  ),
  rocketmq_message_size: histogram(
    'Bytes of a stored message.',
    [1024, 4096, 524_288, 1_048_576, 2_097_152, 4_194_304],
    message,
  ),
  gantry_slow_sends_total: counter(
    'Sends that cost the broker several times as much as plain ones: of batches and retries, to static topics, and refused ones.',
  ),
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
  rocketmq_topic_create_execution_time_milliseconds: histogram(
    'Time to create or change topics by request.',
    creation,
    ['invocation_status', 'is_system'],
  ),
  rocketmq_consumer_group_create_execution_time_milliseconds: histogram(
    'Time to create or change consumer groups by request.',
    creation,
    ['invocation_status'],
  ),
  gantry_group_clients: gauge(
    'Clients of the group port that have sent a heartbeat to this master: `direct`, or `relayed` by a slave.',
    ['path'],
  ),
  rocketmq_producer_connections: gauge('Connected producers.', [
    'language',
    'version',
    'protocol_type',
  ]),
  rocketmq_consumer_connections: gauge('Connected consumers.', [
    'language',
    'version',
    'protocol_type',
    'consumer_group',
    'consume_mode',
    'is_system',
  ]),
  rocketmq_consumer_lag_messages: gauge(
    'Messages that a group has not yet committed, including groups without members.',
    lag,
  ),
  rocketmq_consumer_lag_latency_milliseconds: gauge(
    'Age of the oldest message that a group has not yet committed, including groups without members. Until a tiered message has been looked up, it counts as being as old as the oldest message on the disk.',
    lag,
  ),
  rocketmq_consumer_inflight_messages: gauge('Messages delivered and not yet committed.', lag),
  rocketmq_consumer_ready_messages: gauge('Messages not yet delivered.', lag),
  rocketmq_consumer_queueing_latency_milliseconds: gauge(
    'Age of the oldest message not yet delivered.',
    lag,
  ),
  gantry_consumer_lag_groups_left_out: gauge(
    'Number of groups without members whose lag is not shown because there are too many.',
  ),
  ...requestMetrics,
  rocketmq_storage_size_bytes: gauge('Used space of the disk.', storage),
  rocketmq_storage_flush_behind_bytes: gauge(
    'Bytes that are not yet synced, which a power failure would lose.',
    storage,
  ),
  rocketmq_storage_dispatch_behind_bytes: gauge('Bytes that consumers cannot see yet.', storage),
  rocketmq_storage_message_reserve_time_milliseconds: gauge('Age of the oldest message.', storage),
  rocketmq_timer_enqueue_lag: gauge(
    'Messages with a delivery time that are not yet on the timer wheel.',
    storage,
  ),
  rocketmq_timer_enqueue_latency_milliseconds: gauge(
    'Age of the oldest message that is not yet on the timer wheel.',
    storage,
  ),
  rocketmq_timer_dequeue_lag: gauge('Messages that wait for their delivery time.', storage),
  rocketmq_timer_dequeue_latency_milliseconds: gauge(
    'How late messages with a delivery time are delivered now.',
    storage,
  ),
  rocketmq_timing_messages: gauge('Messages that wait for their delivery time, by topic.', timed),
  rocketmq_timer_enqueue_total: counter('Messages put on the timer wheel.', timed),
  rocketmq_timer_dequeue_total: counter('Messages taken from the timer wheel.', timed),
  rocketmq_timer_message_snapshot: gauge(
    'Messages that are due within this number of seconds, but not within the next smaller one.',
    [...storage, 'timer_bound_s'],
  ),
  rocketmq_delay_message_latency_seconds: histogram(
    'Requested delays.',
    [60, 600, 3600, 43_200, 86_400, 259_200],
    timed,
  ),
  gantry_held_pops: gauge('Pops and notifications that wait for messages.'),
  rocketmq_pop_checkpoint_buffer_size: gauge('Pops whose messages are not all acknowledged.'),
  rocketmq_pop_offset_buffer_size: gauge('Offsets of POP groups that are not committed yet.'),
  rocketmq_pop_buffer_scan_time_consume_milliseconds: histogram(
    'Time to write one round of revive notes and offsets.',
    [1, 10, 100, 1000, 2000, 3000],
  ),
  rocketmq_pop_revive_in_message_total: counter(
    'Checkpoints and acknowledgements written for the revive topic. Pops that are acknowledged at once need none.',
    [...popped, 'revive_message_type', 'put_status'],
  ),
  rocketmq_pop_revive_out_message_total: counter(
    'Checkpoints and acknowledgements read to take over from a Java broker.',
    [...popped, 'queue_id', 'revive_message_type'],
  ),
  rocketmq_pop_revive_retry_messages_total: counter(
    'Unacknowledged messages copied to a retry topic.',
    [...popped, 'put_status'],
  ),
  rocketmq_pop_revive_lag_milliseconds: gauge(
    'Number of unfinished notes in a revive queue, despite the name.',
    ['queue_id'],
  ),
  rocketmq_pop_revive_latency_milliseconds: gauge(
    'How late unacknowledged messages are copied to their retry topic.',
    ['queue_id'],
  ),
  gantry_disk_total_bytes: gauge(
    'Size of the disk with the store; if there are several, of the fullest.',
  ),
  gantry_disk_free_bytes: gauge(
    'Free space of the disk with the store; if there are several, of the fullest.',
  ),
  gantry_disk_refuse_ratio: gauge('The used share of that disk above which sends are refused.'),
  gantry_disk_full_in_seconds: gauge(
    'Time until a master refuses sends, if all goes on as in the last 15 minutes. `+Inf` if its disk stays level; absent while unknown.',
  ),
  gantry_retention_blocked: gauge(
    'Is 1 for whoever would keep the oldest file of the log if the disk were full. `holder` is `group`, `topic`, `retention time`, or a part of the broker, such as `timed messages`.',
    ['holder', 'consumer_group', 'topic'],
  ),
  gantry_store_early_removals_total: counter(
    'Files of the log that were removed before their retention time had ended, to make room.',
  ),
  gantry_removed_unread_messages_total: counter(
    'Messages that were removed while a group waited for them. The count outlasts restarts and elections, and every broker of the group shows it.',
    ['consumer_group', 'topic', 'cause'],
  ),
  gantry_removed_unread_timestamp_seconds: gauge(
    'When the last message was removed while the group waited for it.',
    ['consumer_group', 'topic', 'cause'],
  ),
  gantry_store_clean_failures_total: counter(
    'Number of failed attempts to remove expired files. The next pass tries again.',
  ),
  gantry_compacted_bytes: gauge('Bytes of the messages in the files of a compacted topic.', [
    'topic',
  ]),
  gantry_compacted_uncopied_messages: gauge(
    'Messages of a compacted topic that are not in its files yet. The log is kept for them, even on a full disk.',
    ['topic'],
  ),
  gantry_compacted_incomplete_queues: gauge(
    'Queues of a compacted topic that lack old messages on this broker, or whose files are being rebuilt.',
    ['topic'],
  ),
  gantry_compactions_total: counter('Compactions of a queue.'),
  gantry_compaction_failures_total: counter(
    'Failed attempts to write the files of compacted topics. They are tried again.',
  ),
  gantry_log_scanned_bytes_total: counter('Bytes of the log that the background scan has checked.'),
  gantry_log_scans_total: counter('Times that the background scan has reached the end of the log.'),
  gantry_log_damages_total: counter('Damaged or unreadable parts that were found in the log.'),
  gantry_log_repaired_bytes_total: counter(
    'Damaged bytes of the log that were replaced with the copy of another broker.',
  ),
  gantry_log_damaged_bytes: gauge(
    'Bytes of the log that were found damaged since the start, and could not be repaired.',
  ),
  gantry_index_missing_bytes: gauge(
    'Bytes of the log whose messages cannot be found by key yet, because a lost index is being built.',
  ),
  gantry_broker_master: gauge(
    'Whether this broker is the master of its group: 1 or 0.',
    replicated,
  ),
  gantry_broker_acting_master: gauge(
    'Whether this slave acts for its master: 1 or 0. Only with enableSlaveActingMaster.',
    replicated,
  ),
  gantry_escape_held_messages: gauge(
    'Messages that an acting master must pass on, and that no other group has taken yet.',
    replicated,
  ),
  gantry_replicas_in_sync: gauge(
    'Brokers of the group that are in sync, including the master. Only on a master with controllers or DLedger.',
    replicated,
  ),
  gantry_replicas_in_sync_min: gauge(
    'With fewer brokers in sync, the group refuses messages. Only on a master with controllers or DLedger.',
    replicated,
  ),
  gantry_dledger_term: gauge(
    'The Raft term of a broker in a DLedger group. It grows with each election.',
    replicated,
  ),
  gantry_replication_lag_bytes: gauge(
    'Bytes of the log that the slowest connected replica lacks. Only on a master.',
    replicated,
  ),
  gantry_site_primary: gauge(
    'With two sites, whether this one is the primary: 1 or 0. Only on its elected broker.',
    replicated,
  ),
  gantry_site_state: gauge(
    'With two sites, 1 for the state of this broker: `primary`, `standby`, `waiting` (no site takes messages), `conflict` (both do), or `replica` if it is not elected.',
    ['broker_group', 'state'],
  ),
  gantry_standby_lag_seconds: gauge(
    'The age of the copy at the standby, if there is one. On the elected broker of each site.',
    replicated,
  ),
  gantry_site_lost_messages: gauge(
    'Messages that the other site lacked at its promotion, and that this broker keeps until they are resent or discarded.',
    replicated,
  ),
  gantry_standby_complete_until_seconds: gauge(
    'The standby has all that was acknowledged before this Unix time; 0 if unknown. On the elected broker of each site.',
    replicated,
  ),
  gantry_backup_age_seconds: gauge('Age of the last good backup of the group, if it has one.'),
  gantry_backup_overdue_seconds: gauge('For how long the next backup of the group has been due.'),
  gantry_backup_failures_total: counter('Failed attempts to read the bucket or to take a backup.'),
  gantry_backup_written_bytes_total: counter('Bytes of the log that were copied to the bucket.'),
  gantry_tier_requests_total: counter('Requests to the bucket of tiered storage.', ['operation']),
  gantry_tier_transferred_bytes_total: counter('Bytes that tiered storage has read and written.', [
    'operation',
  ]),
  gantry_tier_cache_lookups_total: counter(
    'Reads of tiered messages: `hits` in the cache, and `misses`.',
    ['result'],
  ),
  gantry_tier_failures_total: counter('Failed attempts to upload, read or remove tiered messages.'),
  gantry_tier_stored_bytes: gauge(
    'Bytes in tiered storage, without the objects that only backups still need.',
  ),
  gantry_tier_borrowed_files: gauge(
    'Tiered files of a restored group that are not yet copied from the original cluster.',
  ),
  gantry_tier_waiting_bytes: gauge('Bytes of the log that are not in tiered storage yet.'),
  gantry_tier_waiting_age_seconds: gauge(
    'The age of the oldest message that is not in tiered storage yet. It is high on a quiet broker, because only full files are uploaded.',
  ),
  gantry_tier_overdue_seconds: gauge(
    'For how long the oldest full file of the log has waited for its upload; 0 if none waits.',
  ),
  gantry_encryption_key_position: gauge(
    'The position of a key in the key file. The one at 1 encrypts; `none` is plain text.',
    ['key'],
  ),
  gantry_encryption_key_missing: gauge(
    '1 if `passwords`, `backups` or the `tier` need a key that this broker lacks, and that is not given up. For passwords also if it has no key file while another group encrypts.',
    ['data'],
  ),
  gantry_encryption_key_needed: gauge(
    '1 if the `passwords` of this broker or the `backups` of its group need the key. Drop a key only when it is 0 on all brokers.',
    ['key', 'data'],
  ),
  gantry_tenant_use: gauge(
    'What a tenant uses of a limit in the cluster; for locks and connections, on this broker. Only on a master.',
    ['tenant', 'limit'],
  ),
  gantry_tenant_limit: gauge('A limit that is set for a tenant. Only on a master.', [
    'tenant',
    'limit',
  ]),
  ...limitMetrics,
  ...accessMetrics,
  ...internalErrorMetrics,
  ...refusalMetrics,
  gantry_tenant_busy_seconds_total: counter(
    'Time that a tenant was charged while others were active. The empty name stands for users without a tenant.',
    ['tenant'],
  ),
  gantry_spans_total: counter(SPANS_DOC, ['outcome']),
  gantry_remoting_connections: gauge('Number of open connections.'),
  gantry_remoting_malformed_total: counter('Connections closed because of malformed input.'),
} as const;

export type BrokerMeter = Meter<typeof brokerMetrics>;
