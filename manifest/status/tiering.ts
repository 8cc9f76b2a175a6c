/** The status of tiered storage: for a group, and summed up for its set. */
import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import { integer, oneOf, time } from '../schema/scalars.ts';

const figure = (description: string) => integer(0, Number.MAX_SAFE_INTEGER, { description });

const figures = {
  files: figure('Files of the log that have objects in the bucket.'),
  borrowedFiles: figure('Those that are still read from the folder of another cluster.'),
  storedBytes: figure('The size of the objects.'),
  waitingBytes: figure('The part of the log that is not uploaded, including the open file.'),
  oldestWaitingAt: Type.Optional(
    time({ description: 'When the oldest message that is not uploaded was stored.' }),
  ),
  requests: figure('Requests to the bucket since the master has started.'),
  cacheHits: figure('Reads of tiered messages that its cache has answered.'),
  cacheMisses: figure('Reads that had to wait for the bucket.'),
};

const ofGroup = block(
  {
    state: oneOf(['On', 'Off'], { description: 'Off: its objects are being deleted, or gone.' }),
    isFailing: Type.Boolean({ description: 'Whether the last attempt of its master has failed.' }),
    folder: Type.Optional(
      Type.String({ maxLength: 1024, description: 'Its bucket, and its folder there.' }),
    ),
    ...figures,
    readAt: time({
      description: 'The time of these figures. They are renewed at most once a minute.',
    }),
  },
  { description: 'Present while its master uses tiered storage.' },
);

const ofSet = block(figures, { description: 'The sums of the groups that use tiered storage.' });

export const groupTiering = () => Type.Optional(ofGroup);
export const setTiering = () => Type.Optional(ofSet);

export type GroupTiering = Static<typeof ofGroup>;
export type TierFigures = Static<typeof ofSet>;
