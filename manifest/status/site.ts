/** What the status says about a second site. */

import Type, { type Static } from 'typebox';
import { block } from '../schema/block.ts';
import { integer, listMap, oneOf, time } from '../schema/scalars.ts';
import { annotations } from '../vocabulary/annotations.ts';
import { text } from './shared.ts';

const GROUPS_MAX = 32 * 128;
export const SITE_TEXT_MAX = 4096;

const whole = (description: string) => Type.Integer({ minimum: 0, description });

export const groupSiteRole = () =>
  Type.Optional(
    oneOf(['Primary', 'Standby', 'Waiting'], {
      description:
        'The role of this site for the group. Waiting: it was the primary, and cannot learn whether it still is.',
    }),
  );

export const followedGroups = () =>
  Type.Optional(
    block(
      {
        indexes: Type.Optional(
          Type.Array(integer(0, 127), { maxItems: 128, description: 'Those of the primary.' }),
        ),
        insteadOf: Type.String({ maxLength: 512, description: 'The indexes that the spec had.' }),
        isCurrent: Type.Boolean({ description: 'False once this site is the primary.' }),
      },
      {
        description:
          'A standby has the groups of its primary. After it has taken over, they stay until `groups` or `retire` is changed.',
      },
    ),
  );

export const siteStatus = block(
  {
    role: oneOf(['Primary', 'Standby', 'Waiting', 'Mixed'], {
      description:
        'The last known role of this site. Mixed: each site is the primary of some groups.',
    }),
    generation: whole(
      'What `spec.site.generation` must be for a switchover to this site. It rises whenever this site gives up a group.',
    ),
    message: text('Why `spec.site.primary` is not the primary, and what to do.', SITE_TEXT_MAX),
    checkedAt: time({ description: 'The time of these figures, renewed every 30 seconds.' }),
    completeUntil: Type.Optional(
      time({
        description: 'The standby has every message that was acknowledged before this time.',
      }),
    ),
    behindBytes: Type.Optional(whole('What the standby lacked at the last contact.')),
    missed: text('What had expired at the primary before this site copied it.', SITE_TEXT_MAX),
    lostMessages: Type.Optional(
      whole('Messages that this site keeps, and that the other one lacked when it was promoted.'),
    ),
    twoPrimaries: text('The groups that both sites have begun as the primary.', SITE_TEXT_MAX),
    mixedSince: Type.Optional(time({ description: 'Since when the role is Mixed.' })),
    obstacles: text('Why the standby could not take over now.', SITE_TEXT_MAX),
    promotion: Type.Optional(
      block(
        {
          loses: Type.String({ maxLength: SITE_TEXT_MAX, description: 'What it would lose.' }),
          approve: Type.String({
            maxLength: 64,
            description: `The value of the annotation \`${annotations.approve.name}\` that accepts exactly this.`,
          }),
        },
        { description: 'Present while groups neither take messages nor copy them.' },
      ),
    ),
    groups: Type.Optional(
      listMap(
        block({
          name: Type.String({ maxLength: 253, description: 'Its name.' }),
          role: groupSiteRole(),
          generation: Type.Optional(whole('Its last known generation at this site.')),
        }),
        ['name'],
        { maxItems: GROUPS_MAX, description: 'Each broker group of this site.' },
      ),
    ),
    newGroups: Type.Optional(
      Type.Array(Type.String({ maxLength: 63 }), {
        maxItems: GROUPS_MAX,
        description: 'Groups of the primary that are about to be added here.',
      }),
    ),
  },
  { description: 'Present with `spec.site`.' },
);

export type SiteStatus = Static<typeof siteStatus>;
export type GroupSiteRole = Static<ReturnType<typeof groupSiteRole>>;
