/** Finds replicas that could not copy the log, because this version lets only known brokers do so. */
import type { Connection } from '../../../admin/mod.ts';
import { roleCredentials } from '../../../protocol/mod.ts';
import { exitNameOf } from '../../../runtime/command/mod.ts';
import { namesInitialUser, namesServerUser } from '../../../runtime/config/mod.ts';
import type { Settings, Survey } from './survey.ts';

const HIDDEN = 'hidden';
const SERVERS = 'innerClientAuthenticationCredentials';
const INITIAL = 'initAuthenticationUser';
const REMEDY = `First give all brokers and proxies the same {"accessKey": "…", "secretKey": "…"} in ${SERVERS}, and restart them. Replicas of RocketMQ need replicationPortOpen=true on their master instead`;

type Readers = Pick<Connection['direct'], 'findUser' | 'users'>;

/**
 * A running broker shows the options that define users as empty. Returns settings that stand for those
 * that the broker seems to have.
 */
export async function findHiddenUsers(readers: Readers, address: string): Promise<Settings> {
  try {
    const supers = (await readers.users(address)).filter(({ userType }) => userType === 'Super');
    const hidden = new Map<string, string>();
    for (const { username: accessKey = '' } of supers) {
      // Only the servers' user has identities for the roles.
      const ofBroker = roleCredentials({ accessKey, secretKey: HIDDEN }, 'broker').accessKey;
      if (await readers.findUser(address, ofBroker)) {
        return new Map([[SERVERS, JSON.stringify({ accessKey, secretKey: HIDDEN })]]);
      }
      // Without the servers' user, an open broker tells passwords only if it has an initial user.
      if (hidden.size === 0 && (await readers.findUser(address, accessKey))?.password) {
        hidden.set(INITIAL, JSON.stringify({ username: accessKey, password: HIDDEN }));
      }
    }
    return hidden;
  } catch (error) {
    // RocketMQ refuses these requests if it keeps no users.
    if (exitNameOf(error) !== 'Rejected') throw error;
    return new Map();
  }
}

/** Adds the hidden user of a running name server or controller, which needs one for authentication. */
export function withHiddenUser(settings: Settings): Settings {
  if (settings.get('authenticationEnabled') !== 'true') return settings;
  return new Map(settings).set(SERVERS, JSON.stringify({ accessKey: HIDDEN, secretKey: HIDDEN }));
}

/** Judges the brokers of a group that the survey has so far. */
export function judgeServerUser(survey: Survey, brokerName: string): void {
  const members = survey.brokers
    .map(({ config }) => config)
    .filter((one) => one.brokerName === brokerName);
  const isClosed = members.some((config) => {
    if (config.brokerRole === 'SLAVE' && !config.enableControllerMode) return false;
    if (config.replicationPortOpen) return false;
    if (config.authenticationEnabled || namesInitialUser(config)) return true;
    return namesServerUser(config) && !config.accessLogOnly;
  });
  if (members.length < 2 || !isClosed || members.every(namesServerUser)) return;
  const text =
    "its master would let only brokers with the servers' user copy its log, and not all of them have that user";
  survey.add('blocks', brokerName, `${text}. ${REMEDY}`);
}
