/** The status of backups and of a restore: for a group, and summed up for a set and a cluster. */
import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import { integer, oneOf, time } from '../schema/scalars.ts';
import { text } from './shared.ts';

const groupBackup = block(
  {
    lastAt: time({ description: 'The last good backup has the messages until this time.' }),
    restorableFrom: time({ description: 'Every time from this one to `lastAt` can be restored.' }),
    lastBytes: integer(0, Number.MAX_SAFE_INTEGER, {
      description: 'What the last backup added to the bucket.',
    }),
  },
  { description: 'Present when the group has a backup.' },
);

const backupCheck = block(
  {
    at: time({ description: 'When it ended.' }),
    result: oneOf(['Passed', 'Damaged', 'NotRun'], {
      description: 'Damaged stays until a check passes.',
    }),
    message: text('Why it did not pass.', 1024),
    request: text('The `backup.requestedAt` whose backup existed when it began.', 40),
  },
  { description: 'The last check of the backups.' },
);

const groupRestore = oneOf(['Restoring', 'Restored', 'Skipped', 'Empty'], {
  description:
    'For the first groups of a restore. Skipped: it had volumes already. Empty: it has no backup.',
});

export const groupBackupFields = {
  backup: Type.Optional(groupBackup),
  backupCheck: Type.Optional(backupCheck),
  restore: Type.Optional(groupRestore),
};

const summary = block(
  {
    id: text('Tells these backups from those of other clusters with the same name.', 40),
    lastAt: Type.Optional(time({ description: 'Every group has a backup until this time.' })),
    restorableFrom: Type.Optional(
      time({ description: 'Every time from this one to `lastAt` can be restored in all groups.' }),
    ),
  },
  { description: 'Present with `backup`.' },
);

const restore = block(
  {
    groups: text('Indexes of the groups in the backups. The set runs them too.', 512),
    insteadOf: text('It does so while its spec asks for these indexes.', 512),
    leftOut: text('Groups in the backups that no set has restored.', 8192),
  },
  { description: 'What a restore has found.' },
);

export const restoreStatus = () => Type.Optional(restore);
export const backupSummary = () => Type.Optional(summary);

export type GroupBackup = Static<typeof groupBackup>;
export type BackupCheck = Static<typeof backupCheck>;
export type GroupRestore = Static<typeof groupRestore>;
export type RestoreStatus = Static<typeof restore>;
export type BackupSummary = Static<typeof summary>;
