/** An outgoing command, without the fields that the connection fills in (opaque, version). */
import {
  type Command,
  type Fate,
  JAVA,
  NO_BODY,
  NO_FIELDS,
  type Serialization,
  VERSION,
  type WireFields,
} from '../../protocol/mod.ts';

export interface Outgoing {
  readonly code: number;
  /** Only for a client's call: the command is written at once, not at the end of the turn. */
  readonly isUrgent?: boolean | undefined;
  readonly fields?: WireFields | undefined;
  /** Only for a refusal. It is sent if the request is a send. If absent, the code decides. */
  readonly fate?: Fate | undefined;
  readonly remark?: string | undefined;
  readonly body?: Buffer | undefined;
  readonly version?: number | undefined;
  readonly language?: number | undefined;
  /** JSON by default, because every peer reads it. */
  readonly serialization?: Serialization | undefined;
}

/**
 * Builds the whole command. The default language is JAVA, as in RocketMQ's servers, because some
 * clients fail on a language that is not in their fixed list.
 */
export function toCommand(
  outgoing: Outgoing,
  opaque: number,
  flag: number,
  serialization: Serialization = outgoing.serialization ?? 'JSON',
): Command {
  return {
    code: outgoing.code,
    language: outgoing.language ?? JAVA,
    version: outgoing.version ?? VERSION,
    opaque,
    flag,
    remark: outgoing.remark,
    fields: outgoing.fields ?? NO_FIELDS,
    body: outgoing.body ?? NO_BODY,
    serialization,
  };
}
