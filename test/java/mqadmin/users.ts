/** Commands about users and access rules. Java's brokers here have no store for users. */
import type { Row } from './row.ts';

const USER = '-b {master} -u alice';
const ACL = '-b {master} -s User:alice';

export const userCommands: readonly Row[] = [
  {
    command: 'createUser -c DefaultCluster -u alice -p secret12345',
    shows: ['create user to {master} success'],
  },
  { command: `updateUser ${USER} -t Super`, shows: ['update user to {master} success'] },
  { command: `getUser ${USER}`, shows: ['alice null Super enable'] },
  { command: 'listUser -b {master}', shows: ['alice null Super enable'] },
  {
    command: `createAcl ${ACL} -r Topic:Orders -a Pub -d Allow`,
    shows: ['create acl to {master} success'],
  },
  {
    command: `updateAcl ${ACL} -r Group:g* -a Sub -i 10.0.0.0/8 -d Deny`,
    shows: ['update acl to {master} success'],
  },
  { command: `getAcl ${ACL}`, shows: ['User:alice Custom Topic:Orders', '10.0.0.0/8'] },
  { command: 'listAcl -b {master}', shows: ['User:alice Custom Topic:Orders'] },
  {
    command: 'copyUser -f {master} -t {other}',
    shows: ['copy user of alice from {master} to {other} success'],
  },
  {
    command: 'copyAcl -f {master} -t {other}',
    shows: ['copy acl of User:alice from {master} to {other} success'],
  },
  { command: `deleteAcl ${ACL}`, shows: ['delete acl to {master} success'] },
  { command: `deleteUser ${USER}`, shows: ['delete user to {master} success'] },
];
