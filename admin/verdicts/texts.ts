/** The texts of all verdicts. Verdicts of the same severity are shown in the order of these rows. */
import type { FindingRow } from '../findings/finding.ts';

export const verdictTexts = {
  groupDisabled: {
    severity: 'critical',
    summary: 'The group gets no messages from {brokers}: consuming is switched off for it.',
    advice:
      'If this is not intended, switch it on again (consumeEnable): gantry admin group update {group} --consume',
  },
  broadcastDisabled: {
    severity: 'critical',
    summary: 'The members consume in broadcast mode, which the group may not use on {brokers}.',
    advice:
      'Set the members to clustering mode, or allow broadcasts (consumeBroadcastEnable): gantry admin group update {group} --broadcast',
  },
  brokerNotReadable: {
    severity: 'critical',
    summary: 'No group can read from {brokers}: the setting brokerPermission forbids it.',
    advice: 'If the broker is not under maintenance, set its brokerPermission back to 6.',
  },
  topicNotReadable: {
    severity: 'critical',
    summary: 'No group can read topic {topic} on {brokers}: its permission does not allow reading.',
    advice: 'If this is not intended, change the permission of the topic to read and write.',
  },
  topicForbidden: {
    severity: 'critical',
    summary: 'An administrator has forbidden this group to read topic {topic} on {brokers}.',
    advice:
      'Find out why. To lift the ban, call updateAndGetGroupReadForbidden of RocketMQ’s admin API with readable=true.',
  },
  noMembers: {
    severity: 'critical',
    summary: 'No consumer is connected. Waiting messages: {lag}, the oldest for {lagMs}.',
    advice:
      'Start the consumer application. If it is running, check its group name, its server address and its log. If the group is no longer used, delete it.',
  },
  subscriptionsDiffer: {
    severity: 'critical',
    summary:
      'The members subscribe differently to topic {topic}: {member} has {subscription}, but {otherMember} has {otherSubscription}. A pulled queue pauses at a message that only another member wants. Members that pop wait for each other.',
    advice:
      'Finish the rolling release, or give each application its own group. Gantry skips no message meanwhile. RocketMQ’s brokers do, so reset the offsets there.',
  },
  stableAbsent: {
    severity: 'critical',
    summary:
      'Every member belongs to the canary, because its client id contains "{consumers}". Nobody gets the other messages.',
    advice:
      'Start the stable consumers, or choose a text that only the client ids of the canary contain. If the new version has replaced the old one, end the canary: gantry admin group canary end {group}',
  },
  memberSilent: {
    severity: 'critical',
    summary:
      'Member {member} is connected but does not answer. Messages that wait in queues of no other member: {lag}, the oldest for {lagMs}.',
    advice:
      'Its process may be paused, out of memory or cut off from the network. Restart it: the other members take its queues when its connection closes.',
  },
  queueUnowned: {
    severity: 'critical',
    summary:
      'No member consumes {queues} of the queues, such as {queue}. Messages waiting there: {lag}, the oldest for {lagMs}.',
    advice:
      'Members share the queues anew every 20 s. If this stays, check that none is paused, that all use the same allocation strategy and the same name servers, and that they can reach that broker.',
  },
  memberHangs: {
    severity: 'critical',
    summary:
      'Member {member} has finished no message for {idleMs}, although it holds {unfinished}. The first is at offset {offset} of {queue}.',
    advice:
      'Its handler probably waits for a lock, a database or a call without a timeout. Look at its thread stacks and at the message, then restart the member.',
  },
  popMembersHang: {
    severity: 'critical',
    summary:
      'The members have fetched no message for a minute, and have not acknowledged {inFlight} that they received. The first is at offset {offset} of {queue}.',
    advice:
      'Their handlers probably wait for a lock, a database or a call without a timeout. Look at their logs and thread stacks, then restart them. Unacknowledged messages are delivered again.',
  },
  membersIdle: {
    severity: 'critical',
    summary:
      'The members are connected but have fetched no message for a minute. Waiting messages: {lag}, the oldest for {lagMs}.',
    advice:
      'Check that the application still polls or receives, that it has not paused the consumer, and that its log shows no refused requests.',
  },
  orderBlocked: {
    severity: 'critical',
    summary:
      'The message at offset {offset} of {queue} fails again and again in member {member}. The queue is consumed in order, so it stands still with {lag} waiting.',
    advice:
      'Find the error in the log of the member, and fix the handler. To give such messages up as dead letters, set maxReconsumeTimes (retriesMax in Node) in the consumer, or the retries of the group for gRPC and HTTP: by default it tries for ever.',
  },
  orderLocked: {
    severity: 'critical',
    summary:
      'The message at offset {offset} of {queue} is not acknowledged after delivery {attempts}. Later messages of its key, or of the whole queue, wait behind it. The queue has {lag} waiting. The next delivery is due in {nextTryMs}.',
    advice:
      'Find the error in the log of the consumers, and fix the handler. The later messages follow when this one is acknowledged, or becomes a dead letter after its last retry.',
  },
  orderAwaitsMessage: {
    severity: 'critical',
    summary:
      'The keys of the topic have moved to other queues, such as {queue}. The brokers hold newer messages back until the group has finished the message at offset {offset} of {otherQueue}. Waiting messages: {lag}, the oldest for {lagMs}.',
    advice:
      'If the group only has a backlog in that queue, wait. If the message fails, fix the handler, or skip the message with gantry admin group reset {group}, its --queue and the next --offset.',
  },
  orderAwaitsBroker: {
    severity: 'critical',
    summary:
      'The keys of the topic have moved to other queues, such as {queue}. The brokers hold newer messages back, because {brokers} may have older ones and does not answer. Waiting messages: {lag}, the oldest for {lagMs}.',
    advice:
      'Start that broker group. If it is gone for good, give its messages up: gantry admin broker forget {brokers}',
  },
  messagesExpired: {
    severity: 'critical',
    summary: 'Messages were deleted before the group read them: {expired}, for example in {queue}.',
    advice:
      'The group goes on with the oldest stored message. Send the lost messages again from their source, and keep messages longer (fileReservedTime, or retention.hours of the topic) or enlarge the disk.',
  },
  messagesRemoved: {
    severity: 'critical',
    summary:
      'The group never got {removed} messages of topic {topic}: they were removed, the last {removedAgoMs} ago. Cause: {cause}.',
    advice:
      'Send them again from their source, and act on the alert GantryConsumerLag when the consumers stop.',
  },
  messagesExpiring: {
    severity: 'critical',
    summary:
      'Unread messages may be deleted in {leftMs}: the oldest in {queue} has waited for {lagMs}, and its broker keeps messages for {retentionMs}.',
    advice:
      'Raise fileReservedTime of the broker (with tiered storage, tierRetentionHours), or retention.hours of the topic, now if the disk has room. Then make the group catch up.',
  },
  canaryIgnored: {
    severity: 'warning',
    summary: 'The canary has no effect on {brokers}: RocketMQ gives every message to any member.',
    advice: 'Upgrade these brokers. Then start the canary again, or end it.',
  },
  canaryRulesDiffer: {
    severity: 'warning',
    summary:
      'The broker groups disagree about the canary: the rule of {otherBroker} is missing or different on {brokers}. Messages may reach the wrong version.',
    advice:
      'A change has not reached all broker groups. If this stays, start the canary again or end it: both write to all of them.',
  },
  canaryAbsent: {
    severity: 'warning',
    summary:
      'No member belongs to the canary, because no client id contains "{consumers}" (a short text must be a whole word). Its messages go to the stable members when it has been absent for {timeoutMs}.',
    advice:
      'Start the canary, or compare the text with the client ids of the members. If the canary is over, end it: gantry admin group canary end {group}',
  },
  duplicateClientId: {
    severity: 'warning',
    summary:
      'Several connections have the client id {member}. If they belong to different processes, these take the same queues: messages are handled twice, and other queues may stay unread.',
    advice:
      'Give each process its own instance name. Equal ids are common in containers that use the network of their host. If the member has only reconnected, this ends within two minutes.',
  },
  queueShared: {
    severity: 'warning',
    summary:
      'Members {member} and {otherMember} both consume {queue}, so its messages are handled twice. Queues with several members: {queues}.',
    advice:
      'Members share the queues anew every 20 s. If this stays, check that all use the same allocation strategy and the same name servers.',
  },
  memberPaused: {
    severity: 'warning',
    summary:
      'The application has paused member {member}. Waiting messages: {lag}, the oldest for {lagMs}.',
    advice:
      'The messages are handled when the application calls resume. If you close the member, the other members take its messages.',
  },
  messageHoldsOffset: {
    severity: 'warning',
    summary:
      'Member {member} has not finished the message at offset {offset} of {queue}, although it has finished later ones. The offset cannot pass this message, so {lag} count as waiting.',
    advice:
      'Look at the message, and at the thread stacks of the member to see what its handler waits for. After a restart, the later messages are delivered again.',
  },
  messageUnacknowledged: {
    severity: 'warning',
    summary:
      'The message at offset {offset} of {queue} is {lagMs} old and not acknowledged after delivery {attempts}. The next delivery is due in {nextTryMs}.',
    advice:
      'A consumer still works on it, has failed, or forgot to acknowledge it. Look for the message in the log of the consumers. It does not block other messages.',
  },
  handlerFails: {
    severity: 'warning',
    summary:
      'The handler fails for {failedRatio} of the deliveries. Failures in the last minute: {failures}.',
    advice:
      'Look at the failed messages, and find the error in the log of the consumers. A message is retried with growing delays, and becomes a dead letter after its last retry.',
  },
  throttled: {
    severity: 'warning',
    summary:
      'The group is throttled in topic {topic}: {ownerKind} {owner} has the quota {limit}={max}. Waiting messages: {lag}, the oldest for {lagMs}.',
    advice:
      'The members ask for messages and get their share of the quota, so more members do not help. If the group must read faster, raise the quota.',
  },
  canaryBehind: {
    severity: 'warning',
    summary:
      'The canary is behind in topic {topic}: its lag is {lag}, the oldest message has waited for {lagMs}. The lag of the stable members is {otherLag}.',
    advice:
      'Check that the canary subscribes to the topic, and look at its log. More stable members do not help. To give its messages to all members, end it: gantry admin group canary end {group}',
  },
  stableBehind: {
    severity: 'warning',
    summary:
      'The stable members are behind in topic {topic}: their lag is {lag}, the oldest message has waited for {lagMs}. The lag of the canary is {otherLag}.',
    advice:
      'Look at the log of the stable members, or start more of them. Members of the canary do not take their messages.',
  },
  slowMember: {
    severity: 'warning',
    summary:
      'Member {member} has {lagRatio} of the waiting messages of topic {topic} ({lag}), but only {queueRatio} of its queues.',
    advice:
      'Compare its processor load, memory, network and version with those of the other members. If it is unhealthy, stop it, and the others take its queues.',
  },
  hotQueue: {
    severity: 'warning',
    summary:
      'Queue {queue} alone has {lagRatio} of the waiting messages of its topic ({lag}), the oldest for {lagMs}.',
    advice:
      'Either producers send most messages with the same sharding key, or the member of this queue is slow. Look at the keys of its messages. More members do not help, because only one consumes a queue at a time.',
  },
  tooFewQueues: {
    severity: 'warning',
    summary:
      'Topic {topic} gets {inPerSecond}, but the group consumes only {outPerSecond}. More members cannot help, because there is no queue left for them (members: {members}, queues: {queues}).',
    advice:
      'Add queues to the topic, or make the handler faster or give it more threads. New queues change which queue a sharding key goes to.',
  },
  tooFewMembers: {
    severity: 'warning',
    summary:
      'Topic {topic} gets {inPerSecond}, but the group consumes only {outPerSecond}, although all members are busy (members: {members}, queues: {queues}).',
    advice:
      'Start more members: at this speed, {membersNeeded} are needed to keep up. Or make the handler faster or give it more threads.',
  },
  liteTopicsBehind: {
    severity: 'warning',
    summary:
      'The group is behind in lite topics of {topic}. Waiting messages: {lag}, the oldest for {lagMs} in lite topic {liteTopic}.',
    advice:
      'Look that lite topic up. If no member subscribes to it, its messages wait until one does, or until it expires. Otherwise check the log of that member: a message that is not acknowledged blocks its lite topic.',
  },
  behind: {
    severity: 'warning',
    summary:
      'The group is behind in topic {topic}, and the rates do not show that it catches up. Waiting messages: {lag}, the oldest for {lagMs}. No known cause applies.',
    advice:
      'Look again in a minute to see whether the lag falls. If it does not, check the log of the consumers and how long their handler takes.',
  },
  catchingUp: {
    severity: 'info',
    summary:
      'The group is catching up in topic {topic}: it consumes {outPerSecond} while {inPerSecond} arrive. Waiting messages: {lag}.',
    advice:
      'At this speed it needs about {catchUpMs}. Nothing has to be done unless that is too long.',
  },
  topicsUnknown: {
    severity: 'info',
    summary:
      'The lag is unknown: no consumer is connected, and the group has no offset in any topic.',
    advice:
      'Its topics were probably deleted. If one was made again, its lag shows when a consumer connects.',
  },
  messagesRemovedEarlier: {
    severity: 'info',
    summary:
      'The group never got {removed} messages of topic {topic}: they were removed, the last {removedAgoMs} ago. Cause: {cause}.',
    advice: 'The count stays as long as the group exists.',
  },
} as const satisfies Record<string, FindingRow>;

export type VerdictKind = keyof typeof verdictTexts;
