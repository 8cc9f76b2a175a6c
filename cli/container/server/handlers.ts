/** Handles a container's requests: adding and removing brokers, and reading or changing settings. */

import type { Handlers } from '../../../network/remoting/mod.ts';
import { type containerRequests, Failure } from '../../../protocol/mod.ts';
import { changeSettings, formatAnswer, printConfig } from '../../../runtime/config/mod.ts';
import type { Disk, Log } from '../../../runtime/mod.ts';
import { type ContainerConfig, containerSchema } from './config.ts';
import { formatIdentity } from './member.ts';
import type { Members } from './members.ts';

/** Requests can never change these options, whatever `configBlackList` says. */
const PROTECTED = ['configBlackList', 'brokerConfigPaths', 'rocketmqHome'];

export interface HandlerParts {
  readonly disk: Disk;
  readonly log: Log;
  readonly config: ContainerConfig;
  readonly configFile: string | undefined;
  readonly overridden?: ReadonlySet<string> | undefined;
  readonly members: Members;
  readonly onConfigChanged: (names: readonly string[]) => void;
}

export function containerHandlers(parts: HandlerParts): Handlers<typeof containerRequests> {
  const { config, configFile: file, disk, log, members, overridden } = parts;
  return {
    ADD_BROKER: async ({ header: { configPath = '' } }) => {
      requireNoWayAround(parts);
      if (configPath === '') {
        const message = 'Cannot add a broker: configPath is empty; expected its broker.conf';
        throw new Failure('InvalidParameter', message);
      }
      await members.add([configPath]).catch((error: unknown) => {
        log.warn('A broker was not added', { file: configPath, error });
        throw refusalOf(configPath, error);
      });
      return {};
    },

    REMOVE_BROKER: async ({ header: { brokerClusterName: clusterName, brokerName, brokerId } }) => {
      requireNoWayAround(parts);
      await members.remove(formatIdentity({ clusterName, brokerName, brokerId }));
      return {};
    },

    UPDATE_BROKER_CONFIG: ({ body }) => {
      requireNoWayAround(parts);
      const blackList = [...PROTECTED, ...config.configBlackList.split(';')];
      const place = { disk, log, file, overridden, blackList };
      const outcome = changeSettings(containerSchema, config, body.toString(), place);
      if ('refused' in outcome) throw new Failure(outcome.refused, outcome.message);
      parts.onConfigChanged(outcome.changed);
      return {};
    },

    GET_BROKER_CONFIG: () => ({
      body: Buffer.from(formatAnswer(printConfig(containerSchema, config))),
    }),
  };
}

/**
 * Refuses the request if a broker requires authentication but the container does not. Otherwise anybody
 * could stop that broker, or change the settings that it inherits.
 */
function requireNoWayAround({ config, members }: HandlerParts): void {
  const closed = members.all.find(({ facts }) => facts.needsSignatures);
  if (config.authenticationEnabled || closed === undefined) return;
  throw new Failure(
    'NoPermission',
    `Cannot change the container: ${closed.name} has authenticationEnabled; expected it in the options of the container too`,
  );
}

/** Turns an error into a refusal. The sender can name any file, so the content is never quoted. */
function refusalOf(path: string, error: unknown): Failure {
  if (error instanceof Failure) return error;
  const { name, message } = error instanceof Error ? error : new Error(String(error));
  const why =
    name === 'ConfigError'
      ? 'its settings are wrong; the log of the container lists the problems'
      : message;
  return new Failure('InternalError', `Cannot add the broker of ${path}: ${why}`);
}
