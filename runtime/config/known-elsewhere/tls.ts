/** RocketMQ's other keys for TLS. */
import { atDefault } from './lists.ts';

export const tlsElsewhere = atDefault(
  "it counts only in JAVA_OPT of RocketMQ's commands, so move the lines of that file into this one",
  { 'tls.config.file': undefined },
);
