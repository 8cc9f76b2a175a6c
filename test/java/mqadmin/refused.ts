/**
 * Commands whose requests this version refuses, by what it lacks. Whoever adds it moves the row to
 * the others, with what the command must show.
 */
export interface RefusedRow {
  readonly command: string;
  readonly lacks: 'access control' | 'containers of brokers';
}

const USER = '-b {master} -u alice';
const ACL = '-b {master} -s User:alice';
const RULE = '-r Topic:Orders -a Pub -d Allow';

export const refusedCommands: readonly RefusedRow[] = [
  { command: `createUser ${USER} -p secret12345 -t Normal`, lacks: 'access control' },
  { command: `updateUser ${USER} -p secret12345`, lacks: 'access control' },
  { command: `deleteUser ${USER}`, lacks: 'access control' },
  { command: `getUser ${USER}`, lacks: 'access control' },
  { command: 'listUser -b {master}', lacks: 'access control' },
  { command: 'copyUser -f {master} -t {other}', lacks: 'access control' },
  { command: `createAcl ${ACL} ${RULE}`, lacks: 'access control' },
  { command: `updateAcl ${ACL} ${RULE}`, lacks: 'access control' },
  { command: `deleteAcl ${ACL}`, lacks: 'access control' },
  { command: `getAcl ${ACL}`, lacks: 'access control' },
  { command: 'listAcl -b {master}', lacks: 'access control' },
  { command: 'copyAcl -f {master} -t {other}', lacks: 'access control' },
  { command: 'addBroker -c {master} -b {folder}/broker.conf', lacks: 'containers of brokers' },
  { command: 'removeBroker -c {master} -b DefaultCluster:b:1', lacks: 'containers of brokers' },
];
