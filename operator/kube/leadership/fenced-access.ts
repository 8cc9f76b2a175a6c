/**
 * Allows changes on brokers and name servers only while this process leads, like writes to the API
 * server. The process may have been paused since its plan was made, and another operator may lead
 * by now.
 */
import { CALLS, type ClusterAccess } from '../../admin/mod.ts';

type Verb = keyof typeof CALLS;

/** `requireLeading` throws when nothing may be changed any more. */
export function fencedAccess(access: ClusterAccess, requireLeading: () => void): ClusterAccess {
  const verbs = Object.entries(CALLS).map(([verb, { isChange }]) => {
    const call = async (...asked: unknown[]): Promise<unknown> => {
      if (isChange) requireLeading();
      return (access[verb as Verb] as Call).apply(access, asked);
    };
    return [verb, call] as const;
  });
  const close = (): PromiseLike<void> => access[Symbol.asyncDispose]();
  return {
    ...(Object.fromEntries(verbs) as Calls),
    as: (caller) => fencedAccess(access.as(caller), requireLeading),
    [Symbol.asyncDispose]: close,
  };
}

type Call = (...asked: unknown[]) => Promise<unknown>;
/** The same methods as `access`. */
type Calls = Pick<ClusterAccess, Verb>;
