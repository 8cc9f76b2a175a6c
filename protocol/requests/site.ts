/** Only in Gantry: requests between two sites, and those that change which one is the primary. */
import { int } from '../codecs/fields.ts';
import { header } from '../codecs/header.ts';
import type { RequestTable } from './row.ts';
import { nothing } from './shared-fields.ts';

const bare = { servedBy: ['broker', 'fast'], request: nothing, response: nothing } as const;
const betweenSites = { ...bare, isRoutine: true, onlyFrom: 'broker', actions: ['update'] } as const;
/** It names the present generation of the site, so a late or repeated request changes nothing. */
const change = { ...bare, actions: ['update'], request: header({ generation: int }) } as const;

export const siteRequests = {
  EXCHANGE_SITE_REPORTS: {
    ...betweenSites,
    code: 52_100,
    doc: 'Two sites tell each other which one is the primary, and where their logs end.',
  },
  OPEN_LOG_STREAM: {
    ...betweenSites,
    code: 52_101,
    doc: 'After the answer, this connection carries the confirmed log to the other site.',
  },
  GET_SITE_STATUS: {
    ...bare,
    code: 52_102,
    doc: 'The role of this site for the group, and how current the standby is. Empty without a second site.',
    actions: ['get'],
  },
  SWITCH_SITE: {
    ...change,
    code: 52_103,
    doc: 'The primary lets the standby take over without loss. At the standby, it cancels that.',
  },
  PROMOTE_SITE: {
    ...change,
    code: 52_104,
    doc: 'This site becomes the primary with the messages that it has, without asking the other site.',
  },
} as const satisfies RequestTable;
