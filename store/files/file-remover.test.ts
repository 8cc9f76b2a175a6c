import { expect, test, vi } from 'vitest';
import { DiskError } from '../../runtime/mod.ts';
import { Simulation } from '../../test/simulation/mod.ts';
import { FileRemover } from './file-remover.ts';

test.each(['makeFolder', 'rename'] as const)(
  'a file with a unique name is removed although the disk is too full for %s',
  async (call) => {
    const simulation = new Simulation(1);
    const runtime = simulation.host('broker').boot();
    const { disk } = runtime;
    disk.makeFolder('/store/index/1');
    vi.spyOn(disk, call).mockImplementation(() => {
      throw new DiskError('NoSpace', 'the disk is full');
    });
    const remover = new FileRemover(runtime, '/store/gantry-removed', '/store/index');

    remover.discardUnique('/store/index/1');

    await simulation.settle(remover.settled());
    expect(disk.list('/store/index')).toEqual([]);
  },
);
