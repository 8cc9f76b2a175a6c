/**
 * The causes that keep a client from working, each with its words and the next step for a person.
 * The client goes on trying after each of them, because a service may start before its cluster, its
 * topic or its user.
 */
import type { RemoteRefusal } from '../../network/remoting/mod.ts';
import { responseCodes } from '../../protocol/mod.ts';
import type { NetworkError } from '../../runtime/mod.ts';

/** Why a client cannot work. The guide has a table with the meaning of each code. */
export type ProblemCode =
  | 'NameServerUnknown'
  | 'NameServerUnreachable'
  | 'NotNameServer'
  | 'BrokerUnreachable'
  | 'ConnectionClosed'
  | 'TlsRequired'
  | 'TlsFailed'
  | 'TopicMissing'
  | 'SignInRefused'
  | 'RightMissing'
  | 'GroupMissing'
  | 'Forbidden'
  | 'FilterRefused'
  | 'OffsetStoreFailed'
  | 'WrongValue'
  | 'Refused'
  | 'MessagesRemoved';

interface Cause {
  /** The constant sentence of the log. */
  readonly sentence: string;
  readonly nextStep: string;
  /** If the thing has worked before, the cause is reported only when it has lasted this long. */
  readonly patienceMs: number;
}

/** A restart or an election is usually over in this time. */
const RESTART_MS = 5000;
/** A rebalance has taken away the queues that no longer exist. */
const REBALANCE_MS = 30_000;

export const causes: Readonly<Record<ProblemCode, Cause>> = {
  NameServerUnknown: {
    sentence: 'The host name of the name server does not resolve',
    nextStep: 'Check the spelling in the option nameServers, and the DNS of this machine.',
    patienceMs: RESTART_MS,
  },
  NameServerUnreachable: {
    sentence: 'No name server answers',
    nextStep:
      'Check the host and the port (usually 9876) in the option nameServers, and that the name server runs.',
    patienceMs: RESTART_MS,
  },
  NotNameServer: {
    sentence: 'The server at the address in nameServers is no name server',
    nextStep:
      'Give the port of a name server (usually 9876) or the remoting port of a proxy (usually 8080), not that of a broker or of gRPC.',
    patienceMs: 0,
  },
  BrokerUnreachable: {
    sentence: 'A broker does not answer at the address that it advertises',
    nextStep:
      'Check that the broker runs. If this machine cannot reach that address, as from outside Docker or Kubernetes, set brokerIP1 of the broker, or connect through a proxy.',
    patienceMs: RESTART_MS,
  },
  ConnectionClosed: {
    sentence: 'A server closes each connection without an answer',
    nextStep:
      "If the server demands TLS or a client certificate, set the option tls. Otherwise check the port: it must speak RocketMQ's remoting protocol, not gRPC or HTTP.",
    patienceMs: RESTART_MS,
  },
  TlsRequired: {
    sentence: 'A server demands TLS',
    nextStep: 'Set the option tls. With {} the client trusts the same authorities as Node.',
    patienceMs: 0,
  },
  TlsFailed: {
    sentence: 'The TLS handshake with a server fails',
    nextStep:
      'If the server has no TLS, leave out the option tls. Otherwise check tls.trusted, tls.serverName and the client certificate.',
    patienceMs: RESTART_MS,
  },
  TopicMissing: {
    sentence: 'No broker has the topic',
    nextStep: 'Check the name of the topic, and that its brokers run. If it is new, create it.',
    patienceMs: 0,
  },
  SignInRefused: {
    sentence: 'A server does not accept the user',
    nextStep:
      'Check the option credentials: the user must exist and be enabled, and the password or token must be right.',
    patienceMs: 0,
  },
  RightMissing: {
    sentence: 'The user lacks a right',
    nextStep:
      'Ask an administrator for it: a producer needs Pub on its topics, and a consumer needs Sub on its topics and its group.',
    patienceMs: 0,
  },
  GroupMissing: {
    sentence: 'The consumer group does not exist',
    nextStep: 'Check the option group, or create the group: the brokers do not create it by use.',
    patienceMs: 0,
  },
  Forbidden: {
    sentence: 'The group, the topic or the broker is closed for this client',
    nextStep:
      'Ask an administrator to check consumeEnable of the group, and the permissions of the topic and the broker.',
    patienceMs: 0,
  },
  FilterRefused: {
    sentence: 'A broker refuses the filter, so its messages are not read',
    nextStep: 'Correct the expression. SQL92 needs enablePropertyFilter=true on each broker.',
    patienceMs: 0,
  },
  OffsetStoreFailed: {
    sentence: 'The store of the offsets fails',
    nextStep: 'Repair the store that the option offsets uses. The consumer tries it again.',
    patienceMs: 0,
  },
  WrongValue: {
    sentence: 'A consumer gets no messages until this is corrected',
    nextStep: 'Correct the value that the problem names.',
    patienceMs: 0,
  },
  Refused: {
    sentence: 'A broker keeps refusing this client',
    nextStep: 'Run gantry admin doctor, or read the log of that broker.',
    patienceMs: REBALANCE_MS,
  },
  MessagesRemoved: {
    sentence: 'Messages were removed before they were read',
    nextStep: 'Consume sooner or faster, or raise the retention of the topic.',
    patienceMs: 0,
  },
};

/** All these refusals have the code NO_PERMISSION. The words are RocketMQ's and Gantry's. */
const FORBIDDEN_BY_WORDS: readonly (readonly [RegExp, ProblemCode])[] = [
  [/(?:has|give) no permission/, 'RightMissing'],
  [/forbidden|group no permission|not consume|not readable|not writ/, 'Forbidden'],
  [/sign|user|token|password|certificate/i, 'SignInRefused'],
];

export function causeOfFailure(error: NetworkError, server: 'nameServer' | 'broker'): ProblemCode {
  if (error.message.includes(' by TLS: ')) return 'TlsFailed';
  if (error.code === 'Reset') return 'ConnectionClosed';
  if (server === 'broker') return 'BrokerUnreachable';
  return error.code === 'UnknownHost' ? 'NameServerUnknown' : 'NameServerUnreachable';
}

export function causeOfRefusal(refusal: RemoteRefusal): ProblemCode {
  const { code, remark } = refusal;
  if (code === responseCodes.NO_PERMISSION) {
    return FORBIDDEN_BY_WORDS.find(([words]) => words.test(remark))?.[1] ?? 'Refused';
  }
  if (remark.includes('with TLS only')) return 'TlsRequired';
  if (code === responseCodes.SUBSCRIPTION_GROUP_NOT_EXIST) return 'GroupMissing';
  if (code === responseCodes.TOPIC_NOT_EXIST) return 'TopicMissing';
  return findFilterProblem(refusal) === undefined ? 'Refused' : 'FilterRefused';
}

/** Returns what is wrong with the filter, or undefined if the refusal has another cause. */
export function findFilterProblem({ code, remark }: RemoteRefusal): string | undefined {
  if (code === responseCodes.SUBSCRIPTION_PARSE_FAILED) return remark;
  // This refusal has no response code of its own, so it is recognized by its text.
  if (!remark.includes('does not support consumer to filter')) return undefined;
  return 'the broker does not filter by SQL92, it needs enablePropertyFilter=true';
}
