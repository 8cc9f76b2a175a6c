/** Reads the name and the roles of a person from the claims of an OIDC provider. Pure. */

export type Claims = Readonly<Record<string, unknown>>;

export interface Identity {
  /** The provider's id of the person. Unlike the name, it never changes. */
  readonly subject: string;
  readonly name: string;
  /** The values of the roles claim. */
  readonly claims: readonly string[];
  /** Why the roles claim cannot be used. */
  readonly problem?: string;
}

/** Each claim is taken from the first source that has it. */
export function identityOf(subject: string, sources: readonly Claims[], path: string): Identity {
  const valuesOf = (claim: string) => sources.map((one) => findClaim(one, claim));
  const names = stringsOf(['email', 'preferred_username'].flatMap(valuesOf));
  const [name = subject] = names.filter((one) => one !== '');
  const without = (problem: string): Identity => ({ subject, name, claims: [], problem });
  const found = valuesOf(path).find((value) => value !== undefined);
  if (found === undefined) return without(explainAbsence(sources, path));
  // An unverified address gives no role, because many providers let people enter any address.
  if (path === 'email' && valuesOf('email_verified').some((is) => is === false || is === 'false')) {
    return without('the provider has not verified the email address, so it gives no role');
  }
  const values = [found].flat();
  const claims = stringsOf(values);
  if (claims.length > 0 || values.length === 0) return { subject, name, claims };
  return without(`the claim "${path}" has no texts: oidcRolesClaim must name a text or a list`);
}

/** Finds a claim by its dotted path. A claim's name or a Keycloak client id may contain dots too. */
export function findClaim(claims: unknown, path: string): unknown {
  if (typeof claims !== 'object' || claims === null) return undefined;
  return (
    (claims as Claims)[path] ??
    Object.entries(claims)
      .filter(([name]) => path.startsWith(`${name}.`))
      .map(([name, inner]) => findClaim(inner, path.slice(name.length + 1)))
      .find((value) => value !== undefined)
  );
}

/**
 * Reads the claims of the access token, because Keycloak puts roles only there. The token came directly
 * from the provider, together with the ID token. It is used only if it can be parsed and is about the
 * same person.
 */
export function claimsOfAccessToken(accessToken: string, idToken: Claims): Claims {
  const [, payload = ''] = accessToken.split('.');
  try {
    const claims: unknown = JSON.parse(Buffer.from(payload, 'base64url').toString());
    const isSame = ['iss', 'sub'].every((name) => findClaim(claims, name) === idToken[name]);
    return isSame ? (claims as Claims) : {};
  } catch {
    return {};
  }
}

function explainAbsence(sources: readonly Claims[], path: string): string {
  if (sources.some((one) => findClaim(one, `_claim_names.${path}`) !== undefined)) {
    return `the provider has sent a link instead of the claim "${path}", as Entra ID does for more than 200 groups: let it send fewer, or use app roles`;
  }
  const names = [...new Set(sources.flatMap((one) => Object.keys(one)))].toSorted();
  return `the provider has sent no claim "${path}": check oidcRolesClaim, oidcScopes and the person's roles there. It has sent ${names.join(', ')}`;
}

function stringsOf(values: readonly unknown[]): string[] {
  return values.filter((value) => typeof value === 'string');
}
