/** Checks access for remoting requests. A request's row in the table of requests says what it needs. */

import type { StoredUser } from '../../protocol/bodies/mod.ts';
import {
  ACCESS_KEY,
  brokerRequests,
  CLIENT_ADDRESS,
  CLIENT_USER,
  type Command,
  Failure,
  followsGoAway,
  isSignedWith,
  PERSON,
  type RequestRow,
  type RequestTable,
  SECURITY_TOKEN,
} from '../../protocol/mod.ts';
import {
  type Address,
  formatAddress,
  parseAddress,
  type Random,
  SampledWarning,
} from '../../runtime/mod.ts';
import { type Attempt, Guard, type GuardParts } from './guard.ts';
import { type NeedContext, needsOf } from './needs.ts';
import { actionsOfPerson, findTenantOfPerson } from './person.ts';
import { whyForbidden } from './roles.ts';
import { Expiry } from './sign-in/expiry.ts';
import { FailedSignIns } from './sign-in/failed-sign-ins.ts';
import {
  type Claim,
  type Peer,
  SERVER_PACE,
  SignIn,
  type SignInParts,
  whyNotEnabled,
} from './sign-in/sign-in.ts';

export interface RemotingGuardParts extends GuardParts, NeedContext {
  readonly random: Random;
  readonly tables: readonly RequestTable[];
  readonly tokens?: SignInParts['tokens'];
}

export interface Closable extends Peer {
  readonly closed: boolean;
  close(): void;
}

export type Decision = Failure | Promise<void> | undefined;
type Caller = Pick<Attempt, 'remote' | 'userName' | 'user' | 'identify'>;
type Known = Pick<Attempt, 'request' | 'listedAs' | 'isChange' | 'mayAdminister'> & {
  readonly row: RequestRow;
};
export type FindUser = (name: string) => StoredUser | undefined;

const CHANGES: ReadonlySet<string> = new Set(['create', 'update', 'delete']);
/** Each request's tenant at the time of the check. The user may be edited before the handler runs. */
const administered = new WeakMap<Command, string>();

/** For a request with `isForTenants`: the tenant to which its handler is restricted, if any. */
export function findAdministered(command: Command): string | undefined {
  return administered.get(command);
}

export function clientFieldsOf(userName: string, remote: Address): Record<string, string> {
  return { [CLIENT_USER]: userName, [CLIENT_ADDRESS]: formatAddress(remote) };
}

export class RemotingGuard {
  readonly guard: Guard;
  readonly #context: NeedContext;
  readonly #rows = new Map<number, Known>();
  readonly #signIns = new WeakMap<Peer, SignIn>();
  readonly #signInParts: SignInParts;
  readonly #expiry: Expiry<Closable, Closable>;

  constructor(parts: RemotingGuardParts) {
    this.guard = new Guard(parts);
    this.#context = parts;
    this.#signInParts = {
      ...parts,
      failures: new FailedSignIns(parts.clock, parts.random, SERVER_PACE),
    };
    const warning = new SampledWarning(
      parts,
      'Closed connections whose token or certificate expired',
    );
    this.#expiry = new Expiry(parts.clock, {
      isOpen: ({ closed }) => !closed,
      end(connection, user) {
        warning.raise({ user, remote: formatAddress(connection.remote) });
        connection.close();
      },
    });
    for (const [request, row] of parts.tables.flatMap((table) => Object.entries(table))) {
      const mayAdminister = row.actions?.every((one) => CHANGES.has(one)) === true;
      const isChange = mayAdminister && row.isRoutine !== true;
      this.#rows.set(row.code, {
        request,
        row,
        listedAs: String(row.code),
        isChange,
        mayAdminister,
      });
    }
  }

  signInOf(peer: Peer): SignIn {
    let signIn = this.#signIns.get(peer);
    if (signIn === undefined) {
      this.#signIns.set(peer, (signIn = new SignIn(this.#signInParts, peer)));
    }
    return signIn;
  }

  /** Why the request is refused; undefined if allowed. If it returns a promise, await it and retry. */
  check(command: Command, connection: Closable, findUser: FindUser): Decision {
    const { fields } = command;
    const signer = findUser(fields[ACCESS_KEY] ?? '');
    const refusal = this.checkSigner(command, connection, signer);
    const userName = fields[CLIENT_USER];
    if (refusal !== undefined || userName === undefined || signer?.userType !== 'Super') {
      return refusal;
    }
    return this.checkClient(command, connection.remote, findUser(userName));
  }

  /** Like `check`, but for a forwarded request: checks the client that the proxy has authenticated. */
  checkClient(
    command: Command,
    remote: Address,
    user: StoredUser | undefined,
  ): Failure | undefined {
    const { fields } = command;
    return this.#check(command, {
      remote: parseAddress(fields[CLIENT_ADDRESS] ?? '') ?? remote,
      userName: fields[CLIENT_USER] ?? '',
      user,
      identify: () => whyNotEnabled(fields[CLIENT_USER] ?? '', user),
    });
  }

  /** The user that signed an allowed request. Empty if the signature was not verified. */
  signerOf({ code, fields }: Command): string {
    const known = this.#rows.get(code);
    const isVerified = known?.row.actions !== undefined && this.guard.verifies(known.listedAs);
    return isVerified ? (fields[ACCESS_KEY] ?? '') : '';
  }

  /** Like `check`, but always checks the request's signer, even if the request names a client. */
  checkSigner(
    command: Command,
    connection: Closable,
    user: StoredUser | undefined,
    proof?: Pick<Claim, 'isSignedWith' | 'prepareSignature'>,
  ): Decision {
    const { [ACCESS_KEY]: userName = '', [SECURITY_TOKEN]: token } = command.fields;
    const signIn = this.signInOf(connection);
    const claim: Claim = {
      userName,
      user,
      token,
      isSignedWith: (password) => isSignedWith(command, password),
      ...proof,
    };
    const wait = this.#identifies(command) ? signIn.prepare(claim) : undefined;
    if (wait !== undefined) return wait;
    const identify: Caller['identify'] = (refuses) => signIn.identify(claim, refuses);
    const refusal = this.#check(command, { remote: connection.remote, userName, user, identify });
    if (signIn.userName === userName && this.signerOf(command) !== '') {
      this.#expiry.note(connection, userName, signIn, connection);
      return refusal ?? whyReconnect(command, signIn);
    }
    return refusal;
  }

  #identifies({ code }: Command): boolean {
    const known = this.#rows.get(code);
    return known?.row.actions !== undefined && this.guard.identifies(known.listedAs);
  }

  #check(command: Command, { remote, userName, user, identify }: Caller): Failure | undefined {
    const known = this.#rows.get(command.code);
    if (known === undefined) {
      return new Failure('RequestNotSupported', ` request type ${command.code} not supported`);
    }
    const { request, row, listedAs, isChange } = known;
    if (row.actions === undefined) return undefined;
    const isByAdmin = row.isForTenants === true && noteAdministered(command, user);
    const needsNoRule = isByAdmin || row.isForEveryUser === true;
    const needs = () => (needsNoRule ? [] : needsOf(request, row, command, this.#context));
    return this.guard.check({
      request,
      listedAs,
      remote,
      userName,
      user,
      identify,
      forbidden: whyForbidden(row, user),
      isForWholeClient: row.isForWholeClient === true,
      needs,
      person: this.#findPerson(known, command),
      isChange,
      mayAdminister: known.mayAdminister === true,
      // These requests are checked even with `accessLogOnly`. Otherwise anybody could add or read a
      // password now, and still use it later when access is enforced.
      isAlwaysChecked: (isChange && request.startsWith('AUTH_')) || request.startsWith('COPY_'),
      subject: isChange ? subjectOf(command) : undefined,
    });
  }

  #findPerson({ request, row }: Known, command: Command): Attempt['person'] {
    const field = command.fields[PERSON];
    if (field === undefined) return undefined;
    if (row.isForTenants && findTenantOfPerson(field)) return { field, needs: () => [] };
    const actions = actionsOfPerson(request, row, command);
    return { field, needs: () => needsOf(request, { ...row, actions }, command, this.#context) };
  }
}

function whyReconnect(command: Command, signIn: SignIn): Failure | undefined {
  const canMove = command.code === brokerRequests.HEART_BEAT.code && followsGoAway(command);
  if (!canMove || !signIn.takeRenewal()) return undefined;
  return new Failure('GoAway', 'The certificate of this connection expires soon: connect again');
}

/** Saves the request's tenant. Returns whether `user` (not a dashboard's person) is a tenant admin. */
function noteAdministered(command: Command, user: StoredUser | undefined): boolean {
  const tenant = user?.tenant ?? findTenantOfPerson(command.fields[PERSON]);
  if (tenant !== undefined) administered.set(command, tenant);
  return user?.tenant !== undefined && user.isTenantAdmin === true;
}

function subjectOf({ fields }: Command): string | undefined {
  const { username, subject, brokerName, key, configPath } = fields;
  return username ?? subject ?? brokerName ?? key ?? configPath;
}
