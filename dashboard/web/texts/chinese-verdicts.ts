/** The verdicts on a consumer group in Simplified Chinese: summary and advice by kind. */
export const CHINESE_VERDICTS = {
  groupDisabled: [
    '该组无法从 {brokers} 获取消息：消费已被关闭。',
    '如非有意为之，请重新开启（consumeEnable）：gantry admin group update {group} --consume',
  ],
  broadcastDisabled: [
    '消费者使用广播模式，但该组在 {brokers} 上不允许广播消费。',
    '请将消费者改为集群模式，或允许广播（consumeBroadcastEnable）：gantry admin group update {group} --broadcast',
  ],
  brokerNotReadable: [
    '任何消费者组都无法从 {brokers} 读取：配置 brokerPermission 禁止读取。',
    '如果该 Broker 不在维护中，请将 brokerPermission 改回 6。',
  ],
  topicNotReadable: [
    '任何消费者组都无法在 {brokers} 上读取主题 {topic}：其权限不允许读取。',
    '如非有意为之，请将主题权限改为读写。',
  ],
  topicForbidden: [
    '管理员已禁止该组在 {brokers} 上读取主题 {topic}。',
    '请先了解原因。如需解除，请调用 RocketMQ 管理 API 的 updateAndGetGroupReadForbidden 并设置 readable=true。',
  ],
  noMembers: [
    '没有消费者在线。堆积 {lag} 条，最早的已等待 {lagMs}。',
    '请启动消费者应用。如果已在运行，请检查其消费者组名称、服务器地址和日志。如该组已不再使用，请删除。',
  ],
  subscriptionsDiffer: [
    '消费者对主题 {topic} 的订阅关系不一致：{member} 订阅 {subscription}，而 {otherMember} 订阅 {otherSubscription}。拉取的队列遇到只有其他消费者需要的消息时会暂停；POP 消费者会互相等待。',
    '请完成滚动发布，或为每个应用使用独立的消费者组。在此期间 Gantry 不会跳过消息；RocketMQ 的 Broker 会跳过，请在那里重置位点。',
  ],
  memberSilent: [
    '消费者 {member} 保持连接但没有响应。不属于其他消费者的队列中堆积 {lag} 条，最早的已等待 {lagMs}。',
    '其进程可能已暂停、内存耗尽或网络中断。请重启它：连接关闭后其他消费者会接管其队列。',
  ],
  duplicateClientId: [
    '多个连接使用相同的客户端 ID {member}。如果它们属于不同的进程，就会分到相同的队列：消息被重复处理，其余队列可能无人消费。',
    '请为每个进程设置不同的实例名。使用宿主机网络的容器常出现 ID 相同的情况。如果只是消费者重连，两分钟内会自行恢复。',
  ],
  queueUnowned: [
    '有 {queues} 个队列无人消费，例如 {queue}。其中堆积 {lag} 条，最早的已等待 {lagMs}。',
    '消费者每 20 秒重新分配一次队列。如果持续如此，请检查是否有消费者被暂停、它们是否使用相同的分配策略和 NameServer，以及能否连接该 Broker。',
  ],
  memberHangs: [
    '消费者 {member} 持有 {unfinished} 条消息，但已有 {idleMs}未处理完任何一条。第一条位于 {queue} 的位点 {offset}。',
    '其处理逻辑可能在等待锁、数据库或没有超时的调用。请查看线程堆栈和该消息，然后重启该消费者。',
  ],
  popMembersHang: [
    '消费者已有一分钟未拉取消息，且有 {inFlight} 条已接收的消息未确认。第一条位于 {queue} 的位点 {offset}。',
    '其处理逻辑可能在等待锁、数据库或没有超时的调用。请查看日志和线程堆栈，然后重启。未确认的消息会重新投递。',
  ],
  membersIdle: [
    '消费者在线，但已有一分钟未拉取消息。堆积 {lag} 条，最早的已等待 {lagMs}。',
    '请检查应用是否仍在拉取或接收消息、是否暂停了消费者，以及日志中是否有被拒绝的请求。',
  ],
  orderBlocked: [
    '{queue} 位点 {offset} 的消息在消费者 {member} 中反复失败。该队列为顺序消费，因此停滞不前，已堆积 {lag} 条。',
    '请在该消费者的日志中找到错误并修复。如需将此类消息转为死信，请在消费者中设置 maxReconsumeTimes（Node 中为 retriesMax）；gRPC 和 HTTP 消费者请设置消费者组的重试次数：默认会无限重试。',
  ],
  orderLocked: [
    '{queue} 位点 {offset} 的消息在第 {attempts} 次投递后仍未确认。同一个键或整个队列的后续消息都在等待它。该队列已堆积 {lag} 条。下次投递在 {nextTryMs}后。',
    '请在消费者日志中找到错误并修复。该消息被确认或在最后一次重试后成为死信，后续消息才会继续。',
  ],
  orderAwaitsMessage: [
    '该主题的消息组已迁移到其他队列（如 {queue}）。在该组处理完 {otherQueue} 中位点 {offset} 的消息之前，Broker 不会投递较新的消息。等待中的消息有 {lag} 条，最早的已等待 {lagMs}。',
    '如果只是该队列有积压，请等待。如果这条消息处理失败，请修复处理函数，或用 gantry admin group reset {group} 加上它的 --queue 和下一个 --offset 跳过它。',
  ],
  orderAwaitsBroker: [
    '该主题的消息组已迁移到其他队列（如 {queue}）。{brokers} 上可能还有更早的消息，但它没有响应，因此 Broker 暂不投递较新的消息。等待中的消息有 {lag} 条，最早的已等待 {lagMs}。',
    '请启动该 Broker 组。如果它已永久下线，可放弃它的消息：gantry admin broker forget {brokers}',
  ],
  messagesExpired: [
    '有 {expired} 条消息在被消费之前已被删除，例如在 {queue} 中。',
    '该组会从最早的现存消息继续。请从源头补发丢失的消息，并延长保留时间（fileReservedTime 或主题的 retention.hours）或扩容磁盘。',
  ],
  messagesRemoved: [
    '主题 {topic} 有 {removed} 条消息未消费就被删除，最近一次在 {removedAgoMs}前。原因：{cause}。',
    '请从源头补发，并在消费者停止时及时处理告警 GantryConsumerLag。',
  ],
  topicsUnknown: [
    '堆积量未知：没有消费者连接，且该消费者组在任何主题中都没有位点。',
    '它的主题可能已被删除。如果主题已重新创建，消费者连接后就会显示堆积量。',
  ],
  messagesRemovedEarlier: [
    '主题 {topic} 有 {removed} 条消息未消费就被删除，最近一次在 {removedAgoMs}前。原因：{cause}。',
    '只要该组存在，这个计数就会保留。',
  ],
  messagesExpiring: [
    '未消费的消息可能在 {leftMs}后被删除：{queue} 中最早的消息已等待 {lagMs}，而 Broker 只保留 {retentionMs}。',
    '如果磁盘空间充足，请立即调大 Broker 的 fileReservedTime（使用分层存储时为 tierRetentionHours）或主题的 retention.hours，然后让该组尽快追平。',
  ],
  queueShared: [
    '消费者 {member} 和 {otherMember} 都在消费 {queue}，其中的消息会被处理两次。被重复分配的队列有 {queues} 个。',
    '消费者每 20 秒重新分配一次队列。如果持续如此，请检查它们是否使用相同的分配策略和 NameServer。',
  ],
  memberPaused: [
    '应用已暂停消费者 {member}。堆积 {lag} 条，最早的已等待 {lagMs}。',
    '应用调用 resume 后会继续处理这些消息。如果关闭该消费者，其他消费者会接手它的消息。',
  ],
  messageHoldsOffset: [
    '消费者 {member} 已处理完后续消息，但 {queue} 位点 {offset} 的消息仍未完成。位点无法越过该消息，因此有 {lag} 条被计为堆积。',
    '请查看该消息和消费者的线程堆栈，了解处理逻辑在等待什么。重启后，后续消息会被重新投递。',
  ],
  messageUnacknowledged: [
    '{queue} 位点 {offset} 的消息已存在 {lagMs}，在第 {attempts} 次投递后仍未确认。下次投递在 {nextTryMs}后。',
    '消费者可能仍在处理、已经失败或忘记确认。请在消费者日志中查找该消息。它不会阻塞其他消息。',
  ],
  handlerFails: [
    '{failedRatio} 的投递处理失败。最近一分钟失败 {failures} 次。',
    '请查看失败的消息，并在消费者日志中找到错误。消息会以递增的间隔重试，最后一次重试后成为死信。',
  ],
  slowMember: [
    '消费者 {member} 只负责主题 {topic} 中 {queueRatio} 的队列，却占了 {lagRatio} 的堆积（{lag} 条）。',
    '请对比它与其他消费者的 CPU、内存、网络和版本。如果它不健康，请停止它，其他消费者会接管其队列。',
  ],
  hotQueue: [
    '仅队列 {queue} 就占了其主题 {lagRatio} 的堆积（{lag} 条），最早的已等待 {lagMs}。',
    '可能是多数消息使用了相同的分片键，也可能是该队列的消费者较慢。请查看其消息的 Key。增加消费者没有帮助，因为一个队列同时只由一个消费者消费。',
  ],
  tooFewQueues: [
    '主题 {topic} 的生产速率为 {inPerSecond}，但该组只能消费 {outPerSecond}。已没有空闲队列，增加消费者没有帮助（消费者 {members} 个，队列 {queues} 个）。',
    '请为主题增加队列，或加快处理逻辑、增加消费线程。新增队列会改变分片键对应的队列。',
  ],
  tooFewMembers: [
    '主题 {topic} 的生产速率为 {inPerSecond}，所有消费者都在忙碌，但该组只能消费 {outPerSecond}（消费者 {members} 个，队列 {queues} 个）。',
    '请增加消费者：按当前速度需要 {membersNeeded} 个才能跟上。也可以加快处理逻辑或增加消费线程。',
  ],
  stableAbsent: [
    '所有消费者的客户端 ID 都包含“{consumers}”，因此都属于灰度版本。其余消息无人消费。',
    '请启动稳定版本的消费者，或改用只有灰度版本的客户端 ID 才包含的文本。如果新版本已取代旧版本，请结束灰度：gantry admin group canary end {group}',
  ],
  canaryIgnored: [
    '灰度在 {brokers} 上不生效：RocketMQ 会把消息投递给任意消费者。',
    '请升级这些 Broker，然后重新开始或结束灰度。',
  ],
  canaryRulesDiffer: [
    '各 Broker 组的灰度规则不一致：{otherBroker} 的规则在 {brokers} 上缺失或不同。消息可能被投递给错误的版本。',
    '有变更未到达所有 Broker 组。如果持续如此，请重新开始或结束灰度：两者都会写入所有 Broker 组。',
  ],
  canaryAbsent: [
    '没有客户端 ID 包含“{consumers}”（较短的文本必须是完整的单词），因此没有消费者属于灰度版本。灰度版本缺席 {timeoutMs} 后，其消息交给稳定版本。',
    '请启动灰度版本，或将该文本与消费者的客户端 ID 对照。如果灰度已完成，请结束它：gantry admin group canary end {group}',
  ],
  throttled: [
    '该组在主题 {topic} 上被限流：{ownerKind} {owner} 的配额为 {limit}={max}。堆积 {lag} 条，最早的已等待 {lagMs}。',
    '消费者仍在请求消息，并获得其应得的配额份额，因此增加消费者没有帮助。如果该组必须读得更快，请提高配额。',
  ],
  canaryBehind: [
    '灰度版本在主题 {topic} 上有延迟：堆积 {lag} 条，最早的已等待 {lagMs}。稳定版本堆积 {otherLag} 条。',
    '请确认灰度版本订阅了该主题，并检查其日志。增加稳定版本的消费者没有帮助。要把其消息交给所有消费者，请结束灰度：gantry admin group canary end {group}',
  ],
  stableBehind: [
    '稳定版本在主题 {topic} 上有延迟：堆积 {lag} 条，最早的已等待 {lagMs}。灰度版本堆积 {otherLag} 条。',
    '请检查稳定版本的日志，或增加其消费者。灰度版本不会消费稳定版本的消息。',
  ],
  liteTopicsBehind: [
    '该组在 {topic} 的轻量主题上有堆积：共 {lag} 条消息，最早的一条位于轻量主题 {liteTopic}，已等待 {lagMs}。',
    '请查询该轻量主题。如果没有成员订阅它，消息会一直等到有成员订阅或该轻量主题过期；否则请检查该成员的日志：未确认的消息会阻塞其所在的轻量主题。',
  ],
  behind: [
    '该组在主题 {topic} 上有延迟，且速率未显示正在追平。堆积 {lag} 条，最早的已等待 {lagMs}。不符合任何已知原因。',
    '请一分钟后再看堆积是否下降。如果没有，请检查消费者日志和处理耗时。',
  ],
  catchingUp: [
    '该组正在追赶主题 {topic}：消费 {outPerSecond}，生产 {inPerSecond}。堆积 {lag} 条。',
    '按当前速度约需 {catchUpMs}。如果可以接受，则无需处理。',
  ],
} as const;
