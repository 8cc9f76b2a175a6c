/** Handles requests about the key-value table that tools use, and about the name server's settings. */
import { isChangeOfServer } from '../network/access/mod.ts';
import { type Handlers, TurnQueue } from '../network/remoting/mod.ts';
import { kvTable } from '../protocol/bodies/mod.ts';
import { Failure, type nameServerRequests } from '../protocol/mod.ts';
import { changeSettings, formatAnswer, printConfig } from '../runtime/config/mod.ts';
import { nameServerSchema } from './config.ts';
import type { NameServerParts } from './parts.ts';

type Table = typeof nameServerRequests;

/** Requests can never change these options, whatever `configBlackList` says. */
const PROTECTED = ['configBlackList', 'configStorePath', 'kvConfigPath', 'rocketmqHome'];

export function configHandlers(
  parts: NameServerParts,
): Pick<
  Handlers<Table>,
  | 'PUT_KV_CONFIG'
  | 'GET_KV_CONFIG'
  | 'DELETE_KV_CONFIG'
  | 'GET_KVLIST_BY_NAMESPACE'
  | 'UPDATE_NAMESRV_CONFIG'
  | 'GET_NAMESRV_CONFIG'
> {
  const { kv, config } = parts;
  // Run one change per event loop turn, because each change writes and syncs the whole file.
  const changes = new TurnQueue<Record<string, never>>(parts.clock, () => 1);
  const save = (change: () => void) =>
    changes.run(() => {
      change();
      return {};
    });
  return {
    PUT_KV_CONFIG: ({ header: { namespace, key, value } }) => {
      requireKey(namespace, key);
      return save(() => kv.put(namespace, key, value));
    },

    GET_KV_CONFIG: ({ header: { namespace, key } }) => {
      requireKey(namespace, key);
      const value = kv.find(namespace, key);
      if (value !== undefined) return { header: { value } };
      throw new Failure('NotFound', `No config item, Namespace: ${namespace} Key: ${key}`);
    },

    DELETE_KV_CONFIG: ({ header: { namespace, key } }) => {
      requireKey(namespace, key);
      return save(() => kv.delete(namespace, key));
    },

    GET_KVLIST_BY_NAMESPACE: ({ header: { namespace } }) => {
      const table = kv.findNamespace(namespace);
      if (table !== undefined) return { body: kvTable.encode({ table }) };
      throw new Failure('NotFound', `No config item, Namespace: ${namespace}`);
    },

    UPDATE_NAMESRV_CONFIG: ({ body, command }) => {
      update(parts, body.toString(), isChangeOfServer(command));
      return {};
    },

    GET_NAMESRV_CONFIG: () => ({
      body: Buffer.from(formatAnswer(printConfig(nameServerSchema, config))),
    }),
  };
}

function update(
  { config, configFile, disk, log, overridden }: NameServerParts,
  text: string,
  isFromServer: boolean,
): void {
  const blackList = [...PROTECTED, ...config.configBlackList.split(';')];
  const place = { disk, log, file: configFile, overridden, blackList, isFromServer };
  const outcome = changeSettings(nameServerSchema, config, text, place);
  if ('refused' in outcome) throw new Failure(outcome.refused, outcome.message);
}

function requireKey(namespace: string, key: string): void {
  if (namespace !== '' && key !== '') return;
  throw new Failure('InternalError', 'namespace or key is null');
}
