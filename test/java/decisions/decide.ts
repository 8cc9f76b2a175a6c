/** Sends cases to a broker, and reads its decisions from the answers. */
import { createHmac } from 'node:crypto';
import type { StoredUser } from '../../../protocol/bodies/mod.ts';
import { type Answer, type Call, Wire } from '../../processes/wire.ts';
import { type Case, SOURCES } from './cases.ts';

export interface Decision {
  /** A request that is let through counts as allowed, whatever becomes of it. */
  readonly verdict: 'allowed' | 'denied' | 'not signed in';
  /** The resource that a denial names, such as `Topic:orders`. */
  readonly resource: string | undefined;
  readonly remark: string;
}

const NO_PERMISSION = 16;
const NOT_SIGNED_IN = /check signature failed|is not found|is disabled|username cannot be null/;

export async function decide(
  address: string,
  users: ReadonlyMap<string, StoredUser>,
  cases: readonly Case[],
  isGantry: boolean,
): Promise<Decision[]> {
  const decisions: Decision[] = [];
  const fromSource = async (source: string, ofHeartbeats: boolean): Promise<void> => {
    using wire = await Wire.connect(address, 30_000, source);
    for (const [at, one] of cases.entries()) {
      if (one.source !== source || (one.request === 'HEART_BEAT') !== ofHeartbeats) continue;
      const answer = wire.call(callOf(one, users.get(one.user)?.password ?? 'unknown'), 20_000);
      // Gantry answers this request only to refuse it, and does so before it answers the next.
      const isSilent = isGantry && one.request === 'END_TRANSACTION';
      const next = isSilent ? [wire.call({ code: 28 }).then(() => undefined)] : [];
      decisions[at] = decisionOf(
        await Promise.race([answer, ...next]).catch((cause: unknown) => {
          throw new Error(`No decision about ${JSON.stringify(one)}`, { cause });
        }),
      );
    }
  };
  // Heartbeats come last: a broker passes some requests on to the consumers that it knows, and waits.
  for (const ofHeartbeats of [false, true]) {
    await Promise.all(SOURCES.map((source) => fromSource(source, ofHeartbeats)));
  }
  return decisions;
}

function callOf(
  { code, fields: plain, body: text, user, signature }: Case,
  password: string,
): Call {
  const body = Buffer.from(text);
  if (signature === 'none') return { code, fields: plain, body };
  const fields: Record<string, string> = { ...plain, AccessKey: user };
  const values = Object.keys(fields)
    .toSorted()
    .map((key) => fields[key]);
  const key = signature === 'wrong password' ? `${password}x` : password;
  fields['Signature'] = createHmac('sha1', key)
    .update(values.join('') + text)
    .digest('base64');
  if (signature === 'changed afterwards') fields['bname'] = 'broker-a';
  return { code, fields, body };
}

function decisionOf(answer: Answer | undefined): Decision {
  const remark = answer?.remark ?? '';
  const [, resource] = /has no permission to access (\S+) from/.exec(remark) ?? [];
  if (resource !== undefined) return { verdict: 'denied', resource, remark };
  const isStranger = answer?.code === NO_PERMISSION && NOT_SIGNED_IN.test(remark);
  return { verdict: isStranger ? 'not signed in' : 'allowed', resource, remark };
}
