/** The reasons that controllers give for elections, in Simplified Chinese. */
export const CHINESE_REASONS: Readonly<Record<string, string>> = {
  'The group is new': '新建的 Broker 组',
  'The connection of the master was closed': '主节点的连接已断开',
  'The master was silent': '主节点心跳超时',
  'The master was not alive': '主节点不在线',
  'The group had no master': '该组此前没有主节点',
  'The master was restarted': '主节点已重启',
  'A broker with an earlier log has joined': '持有更早日志的 Broker 已加入',
  'The site has changed its role': '站点的角色已改变',
  'The master reached too few replicas': '主节点能连通的副本过少',
  'The master or an operator asked for it': '应主节点或管理员的请求',
  'An operator forced it': '管理员强制执行',
  'The replica did not keep up with the master': '从节点未能跟上主节点',
  'The replica was not alive': '从节点不在线',
};
