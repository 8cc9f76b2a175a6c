/** The findings of the overview in Simplified Chinese: summary and advice by kind. */
export const CHINESE_PROBLEMS = {
  noNameServer: [
    '所有 NameServer 均无响应：{error}',
    '请检查地址、TLS 和用户，或启动一个 NameServer。期间不要重启客户端，否则它们会丢失路由。',
  ],
  noBroker: [
    '没有 Broker 注册到 NameServer。',
    '请启动 Broker。如果已在运行，请检查其 namesrvAddr 和日志。',
  ],
  noControllerLeader: [
    'Controller 没有 Leader；{controllers} 个中有 {answering} 个有响应。',
    '超过半数的 Controller 运行且互通之后才能选主。期间不要重启 Broker。',
  ],
  brokerDown: [
    '{brokerName} 的主节点 {address} 无响应：{error}',
    '该组无法接收消息。请查看 Broker 日志并重新启动。',
  ],
  noMaster: [
    'Broker 组 {brokerName} 没有主节点；{brokers} 个节点中有 {answering} 个有响应。',
    '该组无法接收消息。请连同数据一起恢复主节点或任一曾保持同步的节点。',
  ],
  twoPrimaries: [
    '两个站点都在为 {brokerName} 接收消息。',
    '请让生产者停止向其中一个站点发送，待其消息消费完后，清空存储并将其作为备站点重新启动。',
  ],
  primaryWaiting: [
    'Broker 组 {brokerName} 不接收消息，正在等待另一站点：{error}',
    '请恢复该站点或链路，或重新执行切换。如果该站点已丢失，请提升本站点。',
  ],
  tooFewInSync: [
    'Broker 组 {brokerName} 拒绝写入：同步副本 {inSync} 个，需要 {needed} 个。',
    '请恢复一个从节点。期间不要重启主节点。',
  ],
  sendsMayStall: [
    '发往 {brokerName} 的消息可能失败：从节点 {address} 无响应，而没有 Controller 时主节点只能继续等待它。',
    '请恢复该从节点或多数 Controller。期间不要重启主节点。',
  ],
  diskFull: [
    '{brokerName} 的节点 {address} 磁盘已使用 {usedRatio}，无法写入。',
    '请立即扩容磁盘，或缩短消息保留时间。',
  ],
  diskAlmostFull: [
    '{brokerName} 的节点 {address} 磁盘已使用 {usedRatio}。',
    '超过 {refuseRatio} 时 Broker 会拒绝写入。请立即扩容磁盘。',
  ],
  partlyOpen: [
    '{brokerName} 的节点 {address} 接受未经认证的请求，与同组的其他节点不一致。',
    '请为该组的所有 Broker 配置相同的 authenticationEnabled 和 accessLogOnly。',
  ],
  keyMissing: [
    '{brokerName} 的节点 {address} 拒绝已保存的密码：{error}',
    '这些用户无法在该节点登录。请为它配置与其他 Broker 相同的密钥文件。',
  ],
  keyOverwritten: [
    '{brokerName} 的节点 {address} 重启后将拒绝已保存的密码：{error}',
    '请恢复原来的密码，或将它添加为 otherPassword。在此之前请勿重启 Broker。',
  ],
  messagesRemoved: [
    '消费者组 {group} 有 {removed} 条消息未消费就被删除，最近一次在 {removedAgoMs}前。',
    '请从源头补发。查看主题和原因：gantry admin group describe {group}',
  ],
  messagesRemovedEarlier: [
    '消费者组 {group} 有 {removed} 条消息未消费就被删除，最近一次在 {removedAgoMs}前。',
    '只要该组存在，这个计数就会保留。',
  ],
  moreMessagesRemoved: [
    '还有 {count} 个消费者组丢失了未消费的消息。',
    '指标 gantry_removed_unread_messages_total 会列出所有这些组。',
  ],
  sendsRemoved: [
    '主题 {topic} 在 {brokerName} 上有 {count} 条消息未投递就被删除：{cause}。',
    '如果仍然需要，请从来源重新发送。',
  ],
  messagesExpiring: [
    '消费者组 {group} 可能丢失消息：最早的消息已等待 {lagMs}，而 Broker 只保留 {retentionMs}。',
    '请增加消费者，或在追平之前延长消息保留时间。',
  ],
  nameServerDown: [
    'NameServer {address} 无响应：{error}',
    '客户端会使用其他 NameServer。请查看日志并重新启动，不会丢失数据。',
  ],
  controllerDown: [
    'Controller {address} 无响应：{error}',
    '请查看日志并重新启动。不足多数时无法选主。',
  ],
  replicaDown: [
    '{brokerName} 的从节点 {id}（{address}）无响应：{error}',
    '再发生一次故障，该组就可能不可用。请查看 Broker 日志并重新启动。',
  ],
  standbyBehind: [
    '{brokerName} 的备站点数据仅完整到 {time}（{lagMs}前）：{error}',
    '此时发生灾难会丢失之后的消息。请检查两个站点、链路及其带宽限制。',
  ],
  standbyNotReady: [
    '{brokerName} 的备站点尚不能接管：{error}',
    '新的备站点需要先复制日志。否则请排除该问题并进行演练。',
  ],
  lostMessages: [
    'Broker 保留了 {count} 条因站点提升或强制选举而丢失的消息。',
    '用 gantry admin site lost 列出它们，然后重新发送或丢弃。',
  ],
  siteLacksGroups: [
    '以下 Broker 组只存在于另一站点：{names}。',
    '请在本站点也启动它们。如果已在本站点移除，请在另一站点也移除。',
  ],
  sitesSplit: [
    '站点 {site} 只是部分 Broker 组的主站点。',
    '客户端不受影响，但管理工具只能修改一个站点的组。请重新执行切换。',
  ],
  masterReadOnly: [
    '{brokerName} 的主节点 {address} 不接收消息。',
    '该组正在下线时属于正常现象。否则请检查其磁盘和 brokerPermission。',
  ],
  masterNotInRoutes: [
    '{brokerName} 的主节点 {address} 在运行，但不在任何 NameServer 的路由中。',
    '客户端无法找到它。请检查其 namesrvAddr 以及到 NameServer 的网络。',
  ],
  replicaOutOfSync: [
    '{brokerName} 的从节点 {id}（{address}）未同步。',
    '新加入或刚重启的节点需要先复制日志。否则请在其日志中查找原因。',
  ],
  replicaBehind: [
    '{brokerName} 的从节点 {id}（{address}）落后 {behindBytes}。',
    '如果数值在下降，请等待。否则说明其磁盘或网络跟不上生产速度。',
  ],
  frequentElections: [
    'Broker 组 {brokerName} 在 {periodMs}内发生了 {elections} 次选举。',
    '每次选举都会让生产者等待。请检查主节点是否缺少内存或 CPU、磁盘是否卡顿、网络是否故障。',
  ],
  backupFailing: [
    '{brokerName} 的节点 {address} 备份失败：{error}',
    '部分消息可能无法恢复。请按提示处理，或检查存储桶、其密钥和网络。',
  ],
  expiredObjectsStay: [
    '{brokerName} 的节点 {address} 报告，过期消息可能留在启用了版本控制的存储桶中：{error}',
    '请为存储桶添加针对非当前版本的生命周期规则，或授予 s3:ListBucketVersions 和 s3:DeleteObjectVersion。两种做法都需要 s3:GetLifecycleConfiguration。被锁定的对象会在锁定结束后删除。',
  ],
  tierFailing: [
    '{brokerName} 的节点 {address} 分层存储出错：{error}',
    '消费旧消息可能需要等待，磁盘也可能写满。请按提示处理，或检查存储桶、其密钥和网络。',
  ],
  tierUploadOverdue: [
    '{brokerName} 向分层存储的上传已落后 {dueMs}；还有 {waitingBytes} 等待上传。',
    'Broker 会保留这些消息，直到磁盘写满。如果数值在下降，请等待。否则说明存储桶出错，或慢于生产者。',
  ],
  diskFilling: [
    '{brokerName} 的节点 {address} 磁盘已使用 {usedRatio}。',
    '超过 {refuseRatio} 时 Broker 会拒绝写入。请扩容磁盘，或缩短消息保留时间。',
  ],
  diskBlocked: [
    'Broker 组 {brokerName} 无法释放磁盘空间。最早的消息因以下原因保留：{blocker}。',
    '请消费这些消息，或删除不再需要的消费者组或主题。否则请扩容磁盘。',
  ],
  transactionsGivenUp: [
    '{brokerName} 上有 {count} 个已放弃回查的事务，它们将保留 30 天。',
    '请用 gantry admin transaction list --given-up 列出这些事务，然后重新回查、提交或回滚。',
  ],
  transactionUndecided: [
    '{brokerName} 上有一个事务已持续 {oldestOpenMs} 仍未结束。',
    '请启动其生产者，或查看回查逻辑的日志。gantry admin transaction list 会显示生产者组。',
  ],
  keyFileMissing: [
    '{brokerName} 的节点 {address} 拒绝新密码和备份：{error}',
    '请在所有 Broker 组中完成加密的开启或关闭。',
  ],
  keyLost: [
    '{brokerName} 的节点 {address} 有密码使用了已丢失的密钥：{error}',
    '请补上该密钥，或重新设置密码并删除第二密码。对没有密码的用户，请使用 --drop-password。',
  ],
  figuresMissing: [
    '无法读取 {brokerName} 的主题和消费者组：{error}',
    '堆积量和速率不完整。请检查 Broker 的负载和用户权限。',
  ],
  brokerGroupAbsent: [
    'Broker 组 {brokerName} 属于本集群，但不在任何路由中。',
    '其消息无法读取，也不计入堆积。请恢复该组。移除组的过程中这属于正常现象；如果它已永久下线，请运行：gantry admin broker forget {brokerName}',
  ],
  movedValuesLost: [
    '{brokerName} 上以下主题的键可能缺少值，或只有较旧的值：{names}。',
    '某个 Broker 组丢失了已迁入的值，而原来的组已不再保留全部这些值。请重新发送这些值，或恢复较新的备份。此提示会显示七天。',
  ],
  changesPending: [
    'Broker 组 {brokerName} 暂时无法执行针对以下对象的集群变更：{names}。',
    '它每隔几秒重试一次。如果持续存在，主节点的日志会给出原因，例如达到上限或磁盘已满。',
  ],
  topicFormatsDiffer: [
    '主题 {name} 在各 Broker 组上的存储方式不同。{variants}',
    '清理策略和队列类型只能在创建时设置。请将客户端迁移到新主题；或在消息全部消费后删除并重新创建该主题。',
  ],
  topicSettingsDiffer: [
    '主题 {name} 在各 Broker 组上的配置不同。{variants}',
    '请确认哪些值正确：缩短保留时间会删除消息。以下命令使所有组采用 {brokerName} 的值：{command}',
  ],
  groupSettingsDiffer: [
    '消费者组 {name} 在各 Broker 组上的配置不同。{variants}',
    '请确认哪些值正确。以下命令使所有组采用 {brokerName} 的值：{command}',
  ],
  moreDifferences: [
    '另有 {count} 个主题和消费者组在各 Broker 组上的配置不同。',
    '请先修正已列出的项，随后会显示其余各项。',
  ],
  queuesNotRead: [
    '主题 {topic} 的读队列过少，有 {queues} 个仍在接收或存有消息的队列无法读取。',
    '其中的消息不会被消费，也不计入堆积。请增加该主题的读队列数。',
  ],
  groupDisabled: [
    '消费者组 {group} 已被禁用，无法获取消息。',
    '请启用该组；如已不再使用，请删除。',
  ],
  groupWithoutMembers: [
    '消费者组 {group} 没有消费者，堆积 {lag} 条。',
    '请启动其消费者；如已不再使用，请删除该组。',
  ],
  groupBehind: [
    '消费者组 {group} 延迟 {lagMs}，堆积 {lag} 条。',
    '如果所有队列都有堆积，请增加消费者。如果只有一个队列，说明其消费者出错或卡住。如果该组正在灰度，请先检查是否只有一个版本延迟或缺席。',
  ],
  moreGroupsBehind: ['另有 {count} 个消费者组存在延迟。', '在消费者组列表中按堆积量排序即可查看。'],
  deadLettersArriving: [
    '消费者组 {group} 正在产生死信，现有 {deadLetters} 条。',
    '失败原因见消费者日志。修复后再重发死信消息。',
  ],
  moreBrokerProblems: ['另有 {count} 个服务器问题未列出。', 'Broker 列表显示每个节点的状态。'],
  siteIsPrimary: [
    '站点 {site} 是主站点。备站点数据完整到 {time}（{lagMs}前）。',
    '备站点现在可以接管。',
  ],
  siteIsStandby: [
    '站点 {site} 是备站点，数据完整到 {time}（{lagMs}前）。',
    '它现在可以接管。消费者的状态请在主站点查看。',
  ],
  servesHistory: [
    'Broker 组 {brokerName} 已禁止写入，仅提供其分层存储中的消息。',
    '对于已移除的组，在其消息过期之前这属于正常现象。',
  ],
  tierBorrowed: [
    'Broker 组 {brokerName} 仍在读取另一个集群的分层文件：{count} 个。',
    '主节点正在复制这些文件。完成之前请保留该集群的对象。',
  ],
  fifoReadUnordered: [
    '有 {count} 个消费者组读取 FIFO 主题，但被设为不按顺序消费，例如 {examples}。',
    '消费失败后，它们的 gRPC 和 HTTP 消费者会乱序收到同一个键的消息。如需更改，请运行：gantry admin group update GROUP --order',
  ],
  topicsOnSomeGroups: [
    '有 {count} 个主题只存在于部分 Broker 组上，例如 {examples}。',
    '对指定了位置的主题和压缩主题，这是正常的。请删除残留的副本，或在其他 Broker 组上创建该主题。',
  ],
  groupIdle: [
    '消费者组 {group} 目前没有消费者，堆积 {lag} 条。',
    '消息会为它保留。如果不再需要该组，请删除它。',
  ],
  moreGroupsIdle: [
    '另有 {count} 个消费者组有堆积且没有消费者。',
    '在消费者组列表中按堆积量排序即可查看。',
  ],
  deadLetters: [
    '消费者组 {group} 有 {deadLetters} 条死信消息。',
    '排除原因后请重发。否则 Broker 会在 30 天后将其丢弃。',
  ],
  moreDeadLetters: [
    '另有 {count} 个消费者组有死信消息。',
    '在消费者组列表中按死信数量排序即可查看。',
  ],
  mixedVersions: [
    '各 Broker 的版本不一致：{versions}。',
    '升级或迁移期间属于正常现象。请完成升级或迁移。',
  ],
} as const;
