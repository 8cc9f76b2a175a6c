/** Seeds whose lives have found a fault that is mended now. Add each new finding of a search. */
export const savedSeeds: Readonly<Record<number, string>> = {
  186: 'a check delivered a transaction again whose first try came after its commit',
  2039: 'the lag of a running group left out a topic that was just made again',
  2246: 'a group that was added while the only other one was down took none of its topics',
  2250: 'a proxy with the former settings of a group let it read out of order',
  2289: 'a standby hid a new topic from a Java consumer, which asked again only after 30 s',
  6087: 'a new master showed no lag in a topic that was made again while the members were away',
  7612: 'a restarted master took a topic from its journal for new, and did not offer it',
  10530: 'a topic was made again, and a group of gRPC consumers had no lag until their next pop',
  15007: 'a delayed registration brought a deleted topic back into the routes',
  15511: 'in the first seconds of a cluster, a new group was taken for an old reader',
  17403: 'a move began during a read from the start, which ended with old values',
  18023: 'a consumer reached an added broker group before the settings of its group did',
  19610: 'a slave refused a new user once, and our consumer took no queues for 20 s',
  23008: 'two tries of a half message had one born time, so the late one was delivered too',
};
