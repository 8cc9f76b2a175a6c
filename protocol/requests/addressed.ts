/** Fields that many requests share; combined with a spread, not by inheritance. */
import { flag, optional, text } from '../codecs/fields.ts';
import { header } from '../codecs/header.ts';

/** Fields of requests to a broker: the broker's name, and the namespace of the names. */
export const addressed = {
  bname: optional(text),
  ns: optional(text),
  nsd: optional(flag),
  oway: optional(flag),
};

/** Fields of requests about a topic. `lo` false: the queue id is physical, not a static topic's. */
export const topicAddressed = { ...addressed, lo: optional(flag) };

/** A header without fields. */
export const nothing = header({});

/** Only in Gantry: a slave asks for the entries that changed after an earlier answer. */
export const changesCursor = { changesCursor: optional(text) } as const;
