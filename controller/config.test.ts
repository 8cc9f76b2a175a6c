import { expect, test } from 'vitest';
import { loadConfig } from '../runtime/config/mod.ts';
import { controllerSchema, defaultStateFolder } from './config.ts';

const FOLDER = '/data/DLedgerController';
const OWN = `${FOLDER}/controller-n0`;

test.each([
  ['alone on its machine', 'n0-a:1;n1-b:1;n2-b:2', [], FOLDER],
  ['beside another', 'n0-a:1;n1-a:2', [], OWN],
  [
    'beside another, with state in the folder',
    'n0-a:1;n1-a:2',
    [`${FOLDER}/controller.state`],
    FOLDER,
  ],
  ['alone, with state in a subfolder', 'n0-a:1', [OWN], OWN],
])('the folder of a controller %s', (_, peers, there: string[], expected) => {
  const { config } = loadConfig(controllerSchema, {
    host: { name: 'a', address: 'a', homeFolder: '/data', environment: {} },
    assignments: [`controllerDLegerPeers=${peers}`],
  });
  expect(defaultStateFolder({ exists: (path) => there.includes(path) }, config)).toBe(expected);
});
