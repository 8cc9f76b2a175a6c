/** Loaded before the operator: drops what it writes to pods, by the rules of `operator-network.ts`. */
import { readFileSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Dropped } from './operator-network.ts';

const file = process.env['GANTRY_DROPPED'] ?? '';
const write = Reflect.get(Socket.prototype, 'write') as (...args: unknown[]) => boolean;

Socket.prototype.write = function (this: Socket, ...args: unknown[]): boolean {
  const [bytes] = args;
  const { hosts = [], request } = JSON.parse(readFileSync(file, 'utf8')) as Dropped;
  if (!Buffer.isBuffer(bytes) || bytes.length === 0) return write.apply(this, args);
  const isRequest = request !== undefined && bytes.includes(`"code":${request},`);
  return isRequest || hosts.includes(this.remoteAddress ?? '') || write.apply(this, args);
};
