/** Sorts the chosen parts and sides into sessions. */
import type { Options } from './options.ts';
import { type PartName, partNames, parts } from './parts/parts.ts';
import { type SessionName, sessions } from './run.ts';
import { type SessionPlan, takesPart } from './session.ts';
import { sides } from './sides/sides.ts';

export function planSessions(options: Options): SessionPlan[] {
  const { size, chosen, isQuick } = options;
  // Most of a smoke run is the start of JVMs, so they get one session.
  const sessionOf = (name: PartName): SessionName =>
    size.brief && parts[name].session === 'features' ? 'plain' : parts[name].session;
  return (Object.keys(sessions) as SessionName[]).flatMap((session) => {
    const allowed = options.sides.filter(
      (side) => !(isQuick && sides[side].isJvm && session !== 'plain'),
    );
    const here = partNames
      .filter((name) => chosen.includes(name) && sessionOf(name) === session)
      .filter((name) => allowed.some((side) => takesPart(side, parts[name])));
    const needed = allowed.filter((side) => here.some((name) => takesPart(side, parts[name])));
    return here.length === 0 ? [] : [{ session, sides: needed, parts: here, size }];
  });
}
