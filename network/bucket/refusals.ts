/**
 * The errors of Amazon S3, Aliyun OSS, Tencent COS and Google Cloud Storage: what we try next, and what
 * the user can do. Error messages contain only the answer's error code, because the answer's text may
 * quote a key.
 */
import { type HttpAnswer } from '../../runtime/mod.ts';

type Reaction = 'give up' | 'wait' | 'slow down' | 'renew keys' | 'use virtual host';

/** An answer that is neither a success nor a missing object. */
export class Refusal extends Error {
  readonly reaction: Reaction;
  /** Whether the access keys are invalid or missing now. Their source may have valid keys later. */
  readonly lacksKeys: boolean;
  /** Whether the store itself has named a reason that does not pass by itself. */
  isFinal = false;

  constructor(message: string, reaction: Reaction, lacksKeys = false) {
    super(message);
    this.reaction = reaction;
    this.lacksKeys = lacksKeys;
  }
}

const WRONG_REGION = 'check the region and the endpoint';
const NO_RIGHTS = 'check the access key, and that it may list, get, put and delete objects';
const UNPAID = 'check that the account of the bucket is active and its bills are paid';
const THROTTLED = /^SlowDown|LimitExceeded$/;

const ROWS: readonly (readonly [codes: RegExp, remedy: string, reaction?: Reaction])[] = [
  [
    /^(?:InvalidAccessKeyId|SignatureDoesNotMatch|InvalidSecurity)$/,
    'check the access key and its secret',
    'renew keys',
  ],
  [
    /^(?:ExpiredToken|SecurityTokenExpired|TokenRefreshRequired)$/,
    'renew the keys and their session token',
    'renew keys',
  ],
  [
    /^(?:Invalid(?:Security)?Token(?:Id)?|AccessKeyIdAndSecurityTokenNotMatch)$/,
    'use the session token that was issued with this access key',
    'renew keys',
  ],
  [/^(?:AccessDenied|BucketNotBelongTo)$/, NO_RIGHTS, 'renew keys'],
  [
    /^(?:SecondLevel|PathStyle)DomainForbidden$/,
    'use the endpoint of the region, and name the bucket as a virtual host',
    'use virtual host',
  ],
  [
    /^(?:NoSuchBucket|InvalidBucketName)$/,
    'create the bucket, or correct its name (at Tencent COS it ends with -APPID)',
  ],
  [/^(?:AuthorizationHeaderMalformed|MalformedSecurityHeader|InvalidRegionName)$/, WRONG_REGION],
  [/^(?:PermanentRedirect|NonStandardHostForbidden)$/, WRONG_REGION],
  [/^PublicEndpointForbidden$/, 'use the internal endpoint of the region'],
  [/AccelerateNot/, 'use the endpoint of the region, not the accelerated one'],
  [/^RequestTimeTooSkewed$/, 'correct the clock of this machine'],
  [/^(?:(?:User|Bucket)Disable|InDebt\w*|AbnormalBucketOwnerStatus|\w*AccountProblem)$/, UNPAID],
  [/^UserProjectMissing$/, 'switch off Requester Pays for the bucket'],
  [
    /^InvalidObjectState$/,
    'bring the object back from the archive, and let no lifecycle rule archive backups',
  ],
  [
    /^(?:FileImmutable|RetentionPolicyNotMet|ObjectUnderActiveHold)$/,
    'release the object, or keep backups for longer than the bucket locks objects',
  ],
  [
    /kms|^UbsmsInvalidBid$/i,
    'check that the encryption key of the bucket is enabled and may be used',
  ],
  [
    /^(?:RequestTimeout|UserNetworkTooSlow|BadDigest|InvalidDigest|IncompleteBody)$/,
    'check the network to the storage',
    'wait',
  ],
];

export function refusalOf(answer: HttpAnswer): Refusal {
  // For an endpoint in the wrong region, Aliyun answers AccessDenied and names the right endpoint.
  const isElsewhere = codeOf(answer) === 'AccessDenied' && textOf(answer, 'Endpoint') !== '';
  const code = isElsewhere ? 'PermanentRedirect' : codeOf(answer);
  const [known, remedy = remedyByStatus(answer), reaction = 'give up'] =
    ROWS.find(([codes]) => codes.test(code)) ?? [];
  const message = `${showAnswer(answer)}; ${remedy}`;
  if (answer.status === 429 || THROTTLED.test(code)) return new Refusal(message, 'slow down');
  if (isBusy(answer)) return new Refusal(message, 'wait');
  const refusal = new Refusal(message, reaction, reaction === 'renew keys' && remedy !== NO_RIGHTS);
  refusal.isFinal = known !== undefined && reaction !== 'wait';
  return refusal;
}

/** Only the store's own word counts: a proxy, a missing bucket or a missing key also give a 404. */
export function isMissingObject(answer: HttpAnswer): boolean {
  return answer.status === 404 && codeOf(answer) === 'NoSuchKey';
}

/** Whether the store says that the object ends before the range begins. */
export function isBeyondObject(answer: HttpAnswer): boolean {
  return answer.status === 416 && codeOf(answer) === 'InvalidRange';
}

export function isBusy({ status }: HttpAnswer): boolean {
  return status >= 500 || status === 429 || status === 408;
}

export function showAnswer(answer: HttpAnswer): string {
  return `the server answers ${answer.status} ${codeOf(answer)}`.trimEnd();
}

/** The error code, or empty. The Pod Identity agent answers with `[request]: (Code): text`. */
export function codeOf(answer: HttpAnswer): string {
  const [, ofAgent] = /^\[[\w-]*\]: \((\w+)\): /.exec(answer.body.toString('latin1', 0, 200)) ?? [];
  return /^[\w.]{1,64}$/.exec(ofAgent ?? textOf(answer, 'Code'))?.[0] ?? '';
}

/** The text of the first XML element with this name, or empty. XML escapes are not decoded. */
export function textOf({ body }: HttpAnswer, name: string): string {
  const tag = body.indexOf(`<${name}>`);
  const end = tag < 0 ? -1 : body.indexOf(`</${name}>`, tag);
  return end < 0 ? '' : body.toString('utf8', tag + name.length + 2, end).trim();
}

function remedyByStatus(answer: HttpAnswer): string {
  const { status } = answer;
  if (isBusy(answer)) return 'if this lasts, check the health and the rate limits of the storage';
  if (status < 400) return WRONG_REGION;
  if (status === 401 || status === 403) return NO_RIGHTS;
  return status === 451 ? UNPAID : 'check the endpoint, the region and the name of the bucket';
}
