/**
 * The texts of the problems that a survey can find. Findings of equal severity are listed in the order
 * of these rows, so put a cause before its effects. Each text must be true with and without Kubernetes.
 */
import type { FindingRow } from './finding.ts';

export const problemTexts = {
  noNameServer: {
    severity: 'critical',
    summary: 'No name server answers: {error}',
    advice:
      'Check the addresses, TLS and the user, or start a name server. Do not restart clients meanwhile: they would lose their routes.',
  },
  noBroker: {
    severity: 'critical',
    summary: 'No broker is registered with the name servers.',
    advice: 'Start the brokers. If they run, check their namesrvAddr and their logs.',
  },
  noControllerLeader: {
    severity: 'critical',
    summary: 'The controllers have no leader; {answering} of {controllers} answer.',
    advice:
      'No master can be elected until more than half of them run and reach each other. Do not restart brokers meanwhile.',
  },
  brokerDown: {
    severity: 'critical',
    summary: 'The master of {brokerName} at {address} does not answer: {error}',
    advice: 'Its group takes no messages. Read the log of the broker, and start it again.',
  },
  noMaster: {
    severity: 'critical',
    summary: 'Broker group {brokerName} has no master; {answering} of {brokers} brokers answer.',
    advice:
      'It takes no messages. Bring back the master, or a broker that was in sync, with its data.',
  },
  twoPrimaries: {
    severity: 'critical',
    summary: 'Both sites take messages for {brokerName}.',
    advice:
      'Keep producers away from one, let consumers read what it has, and start it again as a standby with empty stores.',
  },
  primaryWaiting: {
    severity: 'critical',
    summary: 'Broker group {brokerName} takes no messages, and waits for its other site: {error}',
    advice:
      'Bring back that site or the link, or repeat the switchover. If that site is lost, promote this one.',
  },
  tooFewInSync: {
    severity: 'critical',
    summary: 'Broker group {brokerName} fails all sends: {inSync} in sync, {needed} needed.',
    advice: 'Bring back a replica. Do not restart the master meanwhile.',
  },
  sendsMayStall: {
    severity: 'critical',
    summary:
      'Sends to {brokerName} may fail: replica {address} is silent, and without controllers the master cannot stop waiting for it.',
    advice:
      'Bring back the replica, or a majority of the controllers. Do not restart the master meanwhile.',
  },
  diskFull: {
    severity: 'critical',
    summary: 'The disk of {brokerName} at {address} is {usedRatio} full: too full for sends.',
    advice: 'Enlarge the disk now, or keep messages for a shorter time.',
  },
  diskAlmostFull: {
    severity: 'critical',
    summary: 'The disk of {brokerName} at {address} is {usedRatio} full.',
    advice: 'The broker refuses messages above {refuseRatio}. Enlarge the disk now.',
  },
  partlyOpen: {
    severity: 'critical',
    summary:
      'The broker of {brokerName} at {address} serves strangers, unlike others of its group.',
    advice: 'Give all brokers of the group the same authenticationEnabled and accessLogOnly.',
  },
  keyMissing: {
    severity: 'critical',
    summary: 'The broker of {brokerName} at {address} refuses stored passwords: {error}',
    advice: 'Their users cannot sign in there. Give it the key file of the other brokers.',
  },
  keyOverwritten: {
    severity: 'critical',
    summary:
      'The broker of {brokerName} at {address} will refuse stored passwords after a restart: {error}',
    advice:
      'Put the former password back, or add it as otherPassword. Do not restart brokers meanwhile.',
  },
  messagesRemoved: {
    severity: 'critical',
    summary:
      'Group {group} never got {removed} messages: they were removed, the last {removedAgoMs} ago.',
    advice:
      'Send them again from their source. For topics and causes: gantry admin group describe {group}',
  },
  sendsRemoved: {
    severity: 'critical',
    summary: 'Topic {topic} never got {count} messages on {brokerName}: they were removed {cause}.',
    advice: 'Send them again from their source, if they still matter.',
  },
  messagesExpiring: {
    severity: 'critical',
    summary:
      'Group {group} may lose messages: its oldest has waited {lagMs}, and brokers keep them for {retentionMs}.',
    advice: 'Start more consumers, or keep messages for longer until the group has caught up.',
  },
  brokerGroupAbsent: {
    severity: 'warning',
    summary: 'Broker group {brokerName} belongs to the cluster, but is in no route.',
    advice:
      'Its messages cannot be read, and count in no lag. Bring it back. This is normal while a group is being removed; if it is gone for good, run: gantry admin broker forget {brokerName}',
  },
  nameServerDown: {
    severity: 'warning',
    summary: 'Name server {address} does not answer: {error}',
    advice: 'Clients use the others. Read its log and start it again; nothing is lost.',
  },
  controllerDown: {
    severity: 'warning',
    summary: 'Controller {address} does not answer: {error}',
    advice: 'Read its log and start it again. Without a majority, no master can be elected.',
  },
  replicaDown: {
    severity: 'warning',
    summary: 'Replica {id} of {brokerName} at {address} does not answer: {error}',
    advice: 'One more fault may stop the group. Read the log of the broker, and start it again.',
  },
  standbyBehind: {
    severity: 'warning',
    summary: 'The standby of {brokerName} is complete only until {time}, {lagMs} ago: {error}',
    advice:
      'A disaster now would lose later messages. Check both sites, the link and its bandwidth limit.',
  },
  standbyNotReady: {
    severity: 'warning',
    summary: 'The standby of {brokerName} is not ready to take over: {error}',
    advice: 'A new standby must copy the log first. Otherwise correct this, and run a drill.',
  },
  lostMessages: {
    severity: 'warning',
    summary: 'Brokers keep {count} messages that a promotion or a forced election has lost.',
    advice: 'List them with gantry admin site lost, then resend or discard them.',
  },
  siteLacksGroups: {
    severity: 'warning',
    summary: 'Only the other site has these broker groups: {names}.',
    advice: 'Start them here too. If they were removed here, remove them there.',
  },
  sitesSplit: {
    severity: 'warning',
    summary: 'Site {site} is the primary of only some broker groups.',
    advice: 'Clients work, but tools change only the groups of one site. Repeat the switchover.',
  },
  masterReadOnly: {
    severity: 'warning',
    summary: 'The master of {brokerName} at {address} takes no messages.',
    advice:
      'This is normal while the group is being removed. Otherwise check its disk and its brokerPermission.',
  },
  masterNotInRoutes: {
    severity: 'warning',
    summary: 'The master of {brokerName} at {address} runs, but no name server lists it.',
    advice: 'Clients cannot find it. Check its namesrvAddr and the network to the name servers.',
  },
  replicaOutOfSync: {
    severity: 'warning',
    summary: 'Replica {id} of {brokerName} at {address} is not in sync.',
    advice: 'A new or restarted broker must copy the log first. Otherwise its log says why.',
  },
  replicaBehind: {
    severity: 'warning',
    summary: 'Replica {id} of {brokerName} at {address} is {behindBytes} behind.',
    advice:
      'If the figure falls, wait. Otherwise its disk or network is slower than the producers.',
  },
  frequentElections: {
    severity: 'warning',
    summary: 'Broker group {brokerName} has had {elections} elections within {periodMs}.',
    advice:
      'Each one makes senders wait. Check the masters for lack of memory or processor time, stalled disks and network faults.',
  },
  backupFailing: {
    severity: 'warning',
    summary: 'Backups fail for {brokerName} at {address}: {error}',
    advice:
      'Some messages may not be restorable. Follow the message, or check the bucket, its keys and the network.',
  },
  expiredObjectsStay: {
    severity: 'warning',
    summary:
      'Expired messages of {brokerName} may stay in a bucket with versions, says {address}: {error}',
    advice:
      'Give the bucket a lifecycle rule for noncurrent versions, or allow s3:ListBucketVersions and s3:DeleteObjectVersion. Both need s3:GetLifecycleConfiguration. Locked objects go when their lock ends.',
  },
  tierFailing: {
    severity: 'warning',
    summary: 'Tiered storage fails for {brokerName} at {address}: {error}',
    advice:
      'Consumers of old messages may wait, and the disks may fill up. Follow the message, or check the bucket, its keys and the network.',
  },
  tierUploadOverdue: {
    severity: 'warning',
    summary:
      'The uploads of {brokerName} to tiered storage are {dueMs} behind; {waitingBytes} are waiting.',
    advice:
      'The brokers keep these messages until their disks are full. If the figure falls, wait. Otherwise the bucket fails, or is slower than the producers.',
  },
  diskFilling: {
    severity: 'warning',
    summary: 'The disk of {brokerName} at {address} is {usedRatio} full.',
    advice:
      'The broker refuses messages above {refuseRatio}. Enlarge the disk, or keep messages for a shorter time.',
  },
  diskBlocked: {
    severity: 'warning',
    summary:
      'Broker group {brokerName} cannot free its disk. Its oldest messages stay for {blocker}.',
    advice:
      'Let those messages be consumed, or delete a group or topic that nobody needs. Otherwise enlarge the disk.',
  },
  transactionsGivenUp: {
    severity: 'warning',
    summary: 'Given-up transactions wait on {brokerName}: {count}. They are kept for 30 days.',
    advice:
      'List them with gantry admin transaction list --given-up. Then ask again, commit or roll back.',
  },
  transactionUndecided: {
    severity: 'warning',
    summary: 'A transaction on {brokerName} has been open for {oldestOpenMs}.',
    advice:
      'Start its producer, or read the log of its checker. gantry admin transaction list names the producer group.',
  },
  keyFileMissing: {
    severity: 'warning',
    summary: 'The broker of {brokerName} at {address} refuses new passwords and backups: {error}',
    advice: 'Finish turning encryption on or off in all broker groups.',
  },
  keyLost: {
    severity: 'warning',
    summary: 'The broker of {brokerName} at {address} has passwords under a lost key: {error}',
    advice:
      'Add the key, or set the passwords again and drop second ones. For users without a password, use --drop-password.',
  },
  figuresMissing: {
    severity: 'warning',
    summary: 'The topics and groups of {brokerName} cannot be read: {error}',
    advice:
      'Lag and rates are incomplete. Check the load of the broker and the rights of the user.',
  },
  movedValuesLost: {
    severity: 'warning',
    summary: 'Keys on {brokerName} may lack their value, or have an older one, in: {names}.',
    advice:
      'A broker group has lost values that had moved to it, and their former group no longer has all of them. Send the values again, or restore a newer backup. This is shown for seven days.',
  },
  changesPending: {
    severity: 'warning',
    summary: 'Broker group {brokerName} cannot yet carry out changes of the cluster for: {names}.',
    advice:
      'It tries again every few seconds. If this lasts, the log of its master gives the reason, such as a limit or a full disk.',
  },
  topicFormatsDiffer: {
    severity: 'warning',
    summary: 'Topic {name} is stored differently on the broker groups. {variants}',
    advice:
      'The cleanup policy and the queue type are set only at creation. Move its clients to a new topic. Or let them read everything, then delete the topic and create it again.',
  },
  topicSettingsDiffer: {
    severity: 'warning',
    summary: 'Topic {name} has different settings on the broker groups. {variants}',
    advice:
      'Check which are right: a shorter retention removes messages. This gives all the values of {brokerName}: {command}',
  },
  groupSettingsDiffer: {
    severity: 'warning',
    summary: 'Group {name} has different settings on the broker groups. {variants}',
    advice: 'Check which are right. This gives all the values of {brokerName}: {command}',
  },
  moreDifferences: {
    severity: 'warning',
    summary: 'More topics and groups have different settings on the broker groups: {count}.',
    advice: 'Correct those that are named. The next ones then appear.',
  },
  queuesNotRead: {
    severity: 'warning',
    summary:
      'Topic {topic} has too few read queues. Queues that get or hold messages, and that nobody can read: {queues}.',
    advice:
      'Their messages are not consumed, and do not count as lag. Raise the read queues of the topic.',
  },
  groupDisabled: {
    severity: 'warning',
    summary: 'Group {group} is disabled, so it gets no messages.',
    advice: 'Enable the group, or delete it if nobody needs it.',
  },
  groupWithoutMembers: {
    severity: 'warning',
    summary: 'Group {group} has no members, and its lag is {lag}.',
    advice: 'Start its consumers, or delete the group if nobody needs it.',
  },
  groupBehind: {
    severity: 'warning',
    summary: 'Group {group} is {lagMs} behind, with a lag of {lag}.',
    advice:
      'If all queues are behind, start more consumers. If only one is, its consumer fails or hangs. In a group with a canary, first check whether only one version is behind or absent.',
  },
  moreGroupsBehind: {
    severity: 'warning',
    summary: 'More groups are behind: {count}.',
    advice: 'Sort the list of groups by lag to see them.',
  },
  deadLettersArriving: {
    severity: 'warning',
    summary: 'Group {group} is giving up messages; its dead letters number {deadLetters}.',
    advice: 'The log of its consumers says why they fail. Fix that, then resend the dead letters.',
  },
  moreBrokerProblems: {
    severity: 'warning',
    summary: 'More problems of servers are not listed: {count}.',
    advice: 'The list of brokers shows the state of each.',
  },
  siteIsPrimary: {
    severity: 'info',
    summary: 'Site {site} is the primary. Its standby is complete until {time}, {lagMs} ago.',
    advice: 'The standby could take over now.',
  },
  siteIsStandby: {
    severity: 'info',
    summary: 'Site {site} is the standby, and is complete until {time}, {lagMs} ago.',
    advice: 'It could take over now. Consumers are checked at the primary.',
  },
  servesHistory: {
    severity: 'info',
    summary: 'Broker group {brokerName} is closed for writing, and serves its tiered messages.',
    advice: 'This is normal for a removed group, until its messages have expired.',
  },
  tierBorrowed: {
    severity: 'info',
    summary: 'Broker group {brokerName} still reads tiered files of another cluster: {count}.',
    advice: 'Its master is copying them. Until then, keep the objects of that cluster.',
  },
  messagesRemovedEarlier: {
    severity: 'info',
    summary:
      'Group {group} never got {removed} messages: they were removed, the last {removedAgoMs} ago.',
    advice: 'The count stays as long as the group exists.',
  },
  moreMessagesRemoved: {
    severity: 'info',
    summary: 'More groups have lost unread messages: {count}.',
    advice: 'The metric gantry_removed_unread_messages_total names all of them.',
  },
  fifoReadUnordered: {
    severity: 'info',
    summary:
      'Groups that read a FIFO topic, but are set to unordered: {count}, such as {examples}.',
    advice:
      'After a failure, their gRPC and HTTP consumers get the messages of a key out of order. To change that, run: gantry admin group update GROUP --order',
  },
  topicsOnSomeGroups: {
    severity: 'info',
    summary: 'Topics that only some broker groups have: {count}, such as {examples}.',
    advice:
      'That is normal for placed and compacted topics. Delete a copy that is left over, or create the topic on the other groups.',
  },
  groupIdle: {
    severity: 'info',
    summary: 'Group {group} has no members at the moment, and its lag is {lag}.',
    advice: 'Its messages wait for it. If nobody needs the group, delete it.',
  },
  moreGroupsIdle: {
    severity: 'info',
    summary: 'More groups have lag and no members: {count}.',
    advice: 'Sort the list of groups by lag to see them.',
  },
  deadLetters: {
    severity: 'info',
    summary: 'Group {group} has dead letters: {deadLetters}.',
    advice: 'Resend them once the cause is fixed. Otherwise the broker drops them after 30 days.',
  },
  moreDeadLetters: {
    severity: 'info',
    summary: 'More groups have dead letters: {count}.',
    advice: 'Sort the list of groups by dead letters to see them.',
  },
  mixedVersions: {
    severity: 'info',
    summary: 'The brokers run different versions: {versions}.',
    advice: 'This is normal during an upgrade or a migration. Finish it.',
  },
} as const satisfies Record<string, FindingRow>;

export type ProblemKind = keyof typeof problemTexts;
