/** Handles the requests about the controllers themselves: leader, settings and Raft messages. */
import { changeSettings, formatAnswer, printConfig } from '../config/mod.ts';
import { type controllerRequests, Failure } from '../protocol/mod.ts';
import { decodeMessage, type Message } from '../raft/mod.ts';
import { type Handlers, NO_ANSWER } from '../remoting/mod.ts';
import { controllerSchema } from './config.ts';
import type { ControllerParts } from './parts.ts';

/** Requests can never change these, whatever `configBlackList` says. */
const PROTECTED = ['configBlackList', 'configStorePath', 'rocketmqHome'];

export function controllerHandlers(
  parts: ControllerParts,
): Pick<
  Handlers<typeof controllerRequests>,
  | 'CONTROLLER_GET_METADATA_INFO'
  | 'UPDATE_CONTROLLER_CONFIG'
  | 'GET_CONTROLLER_CONFIG'
  | 'CONTROLLER_RAFT_MESSAGE'
> {
  const { config, configFile: file, disk, log, node, transport } = parts;
  const { controllerDLegerGroup: group, controllerDLegerSelfId: self } = config;
  return {
    CONTROLLER_GET_METADATA_INFO: () => ({
      header: {
        group,
        controllerLeaderId: node.leader?.id,
        controllerLeaderAddress: node.leader?.address,
        isLeader: node.isLeader,
        peers: node.members
          .filter(({ isLearner }) => isLearner !== true)
          .map(({ id, address }) => `${id}:${address};`)
          .join(''),
        term: node.term,
      },
    }),

    UPDATE_CONTROLLER_CONFIG: ({ body }) => {
      const blackList = [...PROTECTED, ...config.configBlackList.split(';')];
      const place = { disk, log, file, blackList };
      const outcome = changeSettings(controllerSchema, config, body.toString(), place);
      if ('refused' in outcome) throw new Failure(outcome.refused, outcome.message);
      return {};
    },

    GET_CONTROLLER_CONFIG: () => ({
      body: Buffer.from(formatAnswer(printConfig(controllerSchema, config))),
    }),

    CONTROLLER_RAFT_MESSAGE: ({ connection, header, body }) => {
      const message = read(body);
      if (header.group !== group || message.to !== self) {
        const expected = `this is "${self}" of "${group}"; check controllerDLegerPeers`;
        const found = `"${message.to}" of "${header.group}"`;
        // An old DNS record may have led here. The sender looks the name up again.
        connection.destroy();
        throw new Failure('InvalidParameter', `Cannot take a message for ${found}: ${expected}`);
      }
      transport.onMessageFrom(message.from, connection.remote.host);
      node.step(message);
      return NO_ANSWER;
    },
  };
}

function read(body: Buffer): Message {
  try {
    return decodeMessage(body);
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof RangeError)) throw error;
    throw new Failure('MalformedRequest', `Cannot read a Raft message: ${error.message}`);
  }
}
