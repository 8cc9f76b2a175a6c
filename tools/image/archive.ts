/**
 * Makes an image as one file, which container engines can load without a registry: an OCI image
 * layout (`ctr images import`, `skopeo`, `kind load image-archive`) that is also a `docker save`
 * archive. The same layers and configuration always give the same bytes.
 */
import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { type TarEntry, tar } from './tar.ts';

export interface Image {
  /** For example `gantry:1.2.3`. */
  readonly tag: string;
  readonly architecture: 'amd64' | 'arm64';
  /** Lowest layer first. Layers that rarely change come before those that change often. */
  readonly layers: readonly (readonly TarEntry[])[];
  readonly config: {
    readonly User: string;
    readonly Env: readonly string[];
    readonly Entrypoint: readonly string[];
    readonly WorkingDir: string;
    readonly ExposedPorts: Readonly<Record<string, object>>;
    readonly Labels: Readonly<Record<string, string>>;
  };
}

interface Blob {
  readonly bytes: Buffer;
  readonly digest: string;
  readonly path: string;
}

const INDEX = 'application/vnd.oci.image.index.v1+json';
const MANIFEST = 'application/vnd.oci.image.manifest.v1+json';

/** Several images have one tag and differ in their architecture; an index lists them. */
export function imageArchive(...images: readonly [Image, ...Image[]]): Buffer {
  const [{ tag }] = images;
  const packed = images.map(pack);
  const manifests = packed.map(({ architecture, manifest }) => ({
    ...descriptor(MANIFEST, manifest),
    platform: { architecture, os: 'linux' },
  }));
  const list = images.length > 1 ? blob(index(manifests)) : undefined;
  // containerd reads the whole name from its own annotation; others read the tag from OCI's.
  const annotations = {
    'io.containerd.image.name': `docker.io/library/${tag}`,
    'org.opencontainers.image.ref.name': tag.slice(tag.indexOf(':') + 1),
  };
  // The format of `docker save` has no index, so each architecture gets its own tag there.
  const saved = packed.map(({ architecture, config, layers }) => ({
    Config: config.path,
    RepoTags: [list ? `${tag}-${architecture}` : tag],
    Layers: layers.map(({ path }) => path),
  }));
  const blobs = packed.flatMap(({ config, manifest, layers }) => [config, manifest, ...layers]);
  const byPath = new Map(blobs.concat(list ?? []).map(({ path, bytes }) => [path, bytes]));
  return tar([
    file('oci-layout', json({ imageLayoutVersion: '1.0.0' })),
    file(
      'index.json',
      index([{ ...(list ? descriptor(INDEX, list) : manifests[0]), annotations }]),
    ),
    file('manifest.json', json(saved)),
    ...Array.from(byPath, ([path, bytes]) => file(path, bytes)),
  ]);
}

function pack({ architecture, ...image }: Image) {
  const tars = image.layers.map(tar);
  const layers = tars.map((layer) => blob(gzipSync(layer, { level: 6 })));
  const config = blob(
    json({
      architecture,
      os: 'linux',
      created: '1970-01-01T00:00:00Z',
      config: image.config,
      rootfs: { type: 'layers', diff_ids: tars.map((layer) => digestOf(layer)) },
    }),
  );
  const manifest = blob(
    json({
      schemaVersion: 2,
      mediaType: MANIFEST,
      config: descriptor('application/vnd.oci.image.config.v1+json', config),
      layers: layers.map((layer) =>
        descriptor('application/vnd.oci.image.layer.v1.tar+gzip', layer),
      ),
    }),
  );
  return { architecture, config, manifest, layers };
}

function index(manifests: readonly object[]): Buffer {
  return json({ schemaVersion: 2, mediaType: INDEX, manifests });
}

function blob(bytes: Buffer): Blob {
  const digest = digestOf(bytes);
  return { bytes, digest, path: `blobs/${digest.replace(':', '/')}` };
}

function descriptor(mediaType: string, { digest, bytes }: Blob): object {
  return { mediaType, digest, size: bytes.length };
}

function file(path: string, bytes: Buffer): TarEntry {
  return { path, mode: 0o644, content: { kind: 'file', bytes } };
}

function digestOf(bytes: Buffer): string {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
}

function json(value: object): Buffer {
  return Buffer.from(JSON.stringify(value));
}
