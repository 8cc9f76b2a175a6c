/** examples/quickstart.yaml for tests that do not need its dashboard, which takes time to start. */
import { readFileSync } from 'node:fs';

export const QUICKSTART_SERVERS = readFileSync(
  new URL('../../examples/quickstart.yaml', import.meta.url),
  'utf8',
).replace(/^ {2}dashboard:.*\n/m, '');
