import { expect, test } from 'vitest';
import { loadConfig } from '../../../runtime/config/mod.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { brokerSchema } from '../../config.ts';
import { VoteFile } from './elections.ts';

const { config } = loadConfig(brokerSchema, {
  host: { name: 'a', address: '10.0.0.1', homeFolder: '/data', environment: {} },
  assignments: [
    'enableDLegerCommitLog=true',
    'dLegerPeers=n0-a:1;n1-b:1;n2-c:1',
    'dLegerSelfId=n0',
  ],
});
const OLD = { term: 1, votedFor: 'n1' };
const NEW = { term: 2, votedFor: 'n2' };

test.each([0, 1, 2])('on a full disk, a crash after %i renames loses no vote', (renames) => {
  const host = new Simulation(1).host('a');
  const { disk } = host.boot();
  const file = new VoteFile(disk, config);
  file.save(OLD);
  host.diskFaults.full = true;
  const rename = disk.rename.bind(disk);
  let left = renames;
  disk.rename = (from, to) => {
    if (left-- === 0) throw new Error('crash');
    rename(from, to);
  };
  expect(() => file.save(NEW)).toThrow('crash');
  host.crash();
  expect(new VoteFile(host.boot().disk, config).load(1)).toEqual(renames === 0 ? OLD : NEW);
});
