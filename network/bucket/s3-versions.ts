/** The versions of objects in an S3 bucket, and the lifecycle rules that remove them. */
import type { HttpAnswer } from '../../runtime/mod.ts';
import { BucketError, type HiddenObject, type Versions } from './bucket.ts';
import { codeOf, isMissingObject, Refusal, refusalOf } from './refusals.ts';

const NO_RULES = /^(?:NoSuchLifecycle\w*|NotImplemented)$/;
/** With these, a rule does not remove all versions in its folder. */
const CONDITIONS = /<(?:Tag|ObjectSize\w+|NewerNoncurrentVersions)>/;
const ENTITIES: Readonly<Record<string, string>> = {
  amp: '&',
  apos: "'",
  gt: '>',
  lt: '<',
  quot: '"',
};

export interface VersionRequest {
  /** Names the request in an error. */
  readonly verb: string;
  readonly key: string;
  readonly method: 'DELETE' | 'GET';
  /** A `GET` addresses the bucket, and a `DELETE` the object. */
  readonly query: Readonly<Record<string, string>>;
}

export interface VersionParts {
  /** The prefix of all object keys. */
  readonly folder: string;
  /** Whether an answer has shown a version. That needs no right of its own. */
  readonly hasSeenVersions: () => boolean;
  /** Repeats the request as long as `read` throws a `Refusal` that may pass. */
  readonly ask: <T>(request: VersionRequest, read: (answer: HttpAnswer) => T) => Promise<T>;
}

interface Version {
  readonly key: string;
  readonly id: string;
  readonly isMarker: boolean;
  readonly isLatest: boolean;
  readonly bytes: number;
  readonly timeMs: number;
}

export class S3Versions implements Versions {
  readonly #parts: VersionParts;

  constructor(parts: VersionParts) {
    this.#parts = parts;
  }

  async keepsHidden(prefix: string): Promise<boolean> {
    const { ask, folder } = this.#parts;
    if (!(await this.#hasVersions(prefix))) return false;
    const whole = folder + prefix;
    const rules = await ask(
      settingOf('lifecycle', 'read the lifecycle rules of', prefix),
      (answer) =>
        NO_RULES.test(codeOf(answer))
          ? []
          : elementsOf(requireXml(answer, 'LifecycleConfiguration'), 'Rule'),
    );
    const own = rules.filter((rule) => {
      const start = textIn(rule, 'Prefix');
      const isActive =
        textIn(rule, 'Status') === 'Enabled' && rule.includes('<NoncurrentVersionExpiration>');
      return isActive && (whole.startsWith(start) || start.startsWith(whole));
    });
    if (own.length === 0) return true;
    const coversAll = (rule: string) =>
      whole.startsWith(textIn(rule, 'Prefix')) && !CONDITIONS.test(rule);
    if (own.some(coversAll)) return false;
    // The owner has decided about some versions, so none is ours to remove.
    throw new BucketError(`The lifecycle rules remove only some versions in ${whole}`);
  }

  async *listHidden(prefix: string): AsyncGenerator<HiddenObject[]> {
    const { ask, folder } = this.#parts;
    let place = {};
    let carried: Version[] = [];
    for (let hasMore = true; hasMore;) {
      const query = { versions: '', prefix: folder + prefix, ...place };
      const page = await ask(
        { verb: 'list the versions of', key: prefix, method: 'GET', query },
        (answer) => requireXml(answer, 'ListVersionsResult'),
      );
      const next = {
        'key-marker': textIn(page, 'NextKeyMarker'),
        'version-id-marker': textIn(page, 'NextVersionIdMarker'),
      };
      hasMore = textIn(page, 'IsTruncated') === 'true';
      if (
        hasMore &&
        (next['key-marker'] === '' || JSON.stringify(next) === JSON.stringify(place))
      ) {
        throw new BucketError(
          `Cannot list the versions of ${folder}${prefix}: the list does not go on`,
        );
      }
      const byKey = Map.groupBy([...carried, ...versionsIn(page)], ({ key }) => key);
      // The next page may have more versions of the last object.
      carried = (hasMore && byKey.get(next['key-marker'])) || [];
      if (hasMore) byKey.delete(next['key-marker']);
      place = next;
      const own = [...byKey].filter(([key]) => key.startsWith(folder + prefix));
      yield own.flatMap(([key, versions]) => findHidden(key.slice(folder.length), versions) ?? []);
    }
  }

  async destroy({ key, versionIds }: HiddenObject): Promise<void> {
    for (const versionId of versionIds) {
      const request = {
        verb: 'remove a version of',
        key,
        method: 'DELETE',
        query: { versionId },
      } as const;
      await this.#parts.ask(request, (answer) => {
        const isGone = isMissingObject(answer) || codeOf(answer) === 'NoSuchVersion';
        if (answer.status >= 300 && !isGone) throw refusalOf(answer);
      });
    }
  }

  /** A failure is no sign of versions. Most buckets have none, and their keys need no right to ask. */
  async #hasVersions(prefix: string): Promise<boolean> {
    const { ask, hasSeenVersions } = this.#parts;
    if (hasSeenVersions()) return true;
    const isOn = ({ body, status }: HttpAnswer) => status === 200 && body.includes('<Status>');
    return await ask(settingOf('versioning', 'read the versioning of', prefix), isOn).catch(
      (error: unknown) => {
        if (error instanceof BucketError) return false;
        throw error;
      },
    );
  }
}

function settingOf(name: string, verb: string, key: string): VersionRequest {
  return { verb, key, method: 'GET', query: { [name]: '' } };
}

function requireXml(answer: HttpAnswer, root: string): string {
  if (answer.status >= 300) throw refusalOf(answer);
  const text = answer.body.toString().trimEnd();
  if (text.endsWith(`</${root}>`) || text.endsWith('/>')) return text;
  throw new Refusal('the answer is cut, or not one of S3', 'wait');
}

function versionsIn(page: string): Version[] {
  return ['Version', 'DeleteMarker'].flatMap((name) =>
    elementsOf(page, name).map((text) => ({
      key: textIn(text, 'Key'),
      id: textIn(text, 'VersionId'),
      isMarker: name === 'DeleteMarker',
      isLatest: textIn(text, 'IsLatest') === 'true',
      bytes: Number(textIn(text, 'Size')),
      timeMs: Date.parse(textIn(text, 'LastModified')),
    })),
  );
}

function findHidden(key: string, versions: readonly Version[]): HiddenObject | undefined {
  const [marker, ...more] = versions.filter(({ isLatest }) => isLatest);
  if (marker?.isMarker !== true || more.length > 0) return undefined;
  // A removal without an id would hide what was written since.
  if (versions.some(({ id }) => id === '')) return undefined;
  const older = versions.filter((one) => one !== marker);
  const { bytes, timeMs: writtenMs } = older.find(({ isMarker }) => !isMarker) ?? marker;
  const versionIds = [...older, marker].map(({ id }) => id);
  return { key, bytes, writtenMs, hiddenMs: marker.timeMs, versionIds };
}

/** The contents of all elements with this name. They must not be nested in each other. */
function elementsOf(xml: string, name: string): string[] {
  return xml
    .split(`<${name}>`)
    .slice(1)
    .map((rest) => rest.split(`</${name}>`, 1).join());
}

function textIn(xml: string, name: string): string {
  const [text = ''] = elementsOf(xml, name);
  return text.replace(/&(\w+);/g, (whole, entity: string) => ENTITIES[entity] ?? whole);
}
