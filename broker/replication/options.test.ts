import { expect, test } from 'vitest';
import { loadConfig } from '../../runtime/config/mod.ts';
import { brokerSchema } from '../config.ts';

const host = { name: 'box', address: '10.1.2.3', homeFolder: '/home/mq', environment: {} };
const load = (...assignments: string[]) => loadConfig(brokerSchema, { host, assignments }).config;

test('a group whose master is elected needs the addresses of its controllers', () => {
  expect(() => load('enableControllerMode=true')).toThrow(/controllerAddr is empty; expected/);
  const { controllerAddr } = load('enableControllerMode=true', 'controllerAddr=a:9878;b:9878');
  expect(controllerAddr.map(({ host: name }) => name)).toEqual(['a', 'b']);
});

test('by default, an election loses no acknowledged message', () => {
  expect(load().allAckInSyncStateSet).toBe(true);
});
