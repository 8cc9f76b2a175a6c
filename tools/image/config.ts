/** How the image runs. The Dockerfile says the same; tools/image/dockerfile.test.ts checks that. */

import { SCRIPT_HOME } from '../../cli/scripts/surroundings.ts';
import type { Image } from './archive.ts';
import { HOME, ROCKETMQ_HOME, USER_ID } from './contents.ts';

export function imageConfig(version: string): Image['config'] {
  return {
    User: `${USER_ID}:${USER_ID}`,
    Env: [
      'PATH=/usr/local/bin',
      `HOME=${HOME}`,
      'NODE_ENV=production',
      `${SCRIPT_HOME}=${ROCKETMQ_HOME}`,
    ],
    Entrypoint: ['gantry'],
    WorkingDir: HOME,
    // The ports of name server, broker, and every role's health and metrics.
    ExposedPorts: { '9876/tcp': {}, '10911/tcp': {}, '8090/tcp': {} },
    Labels: {
      'org.opencontainers.image.title': 'gantry',
      'org.opencontainers.image.version': version,
      'org.opencontainers.image.licenses': 'Apache-2.0',
    },
  };
}
