import { expect, test } from 'vitest';
import { findSiteWait, isGone } from './following.ts';

test.each([
  [0, '', true],
  [2, '', false],
  [undefined, '', false],
  [2, 'remove-here-a-1', false],
  [undefined, 'remove-here-a-1', true],
])(
  'a replica has %s lost messages, and the approval is "%s": its group goes: %s',
  (lostMessages, approve, goes) => {
    const metadata = { name: 'a', namespace: 'a', annotations: { 'gantrymq.io/approve': approve } };
    const group = (role: string) =>
      ({
        name: 'a',
        set: { uid: '1' },
        claims: [{ phase: 'Bound' }],
        brokers: [
          { name: 'a-0', lostMessages: 0 },
          { name: 'a-1', lostMessages },
        ],
        site: { role, peer: { isServing: true } },
        peerSettings: { siteGroupRemoved: 'true' },
      }) as never;
    expect(isGone(group('standby'), { metadata, site: {} } as never)).toBe(goes);
    expect(findSiteWait(group('primary'), { metadata, site: {} } as never) === undefined).toBe(
      goes,
    );
  },
);
