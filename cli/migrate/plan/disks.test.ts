import { expect, test } from 'vitest';
import { brokerConfig } from '../../../test/fakes/broker-world.ts';
import { judgeReportedDisk } from './disks.ts';
import { Survey } from './survey.ts';

test.each([
  ['RocketMQ', {}, ['blocks']],
  ['Gantry 0.3.0', { gantryVersion: '0.3.0' }, ['blocks']],
  ['Gantry 0.4.0', { gantryVersion: '0.4.0' }, []],
])('a nearly full disk blocks only a version that removes unread messages: %s', (_, own, found) => {
  const disk = {
    commitLogDiskRatio: '0.84',
    commitLogDirCapacity: 'Total : 20.0 GiB, Free : 3.2 GiB.',
  };
  const survey = new Survey();
  // A running broker lists its default, which nobody has chosen.
  const config = brokerConfig(['cleanFileForciblyEnable=true']);
  judgeReportedDisk(survey, 'it', config, new Map(Object.entries({ ...disk, ...own })));
  expect(survey.findings.map(({ verdict }) => verdict)).toEqual(found);
});
