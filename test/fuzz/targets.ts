/** All parsers that we wrote, in groups. A new parser gets a place in one of them. */
import type { Parser, Parsers } from './parser.ts';

export interface Target {
  readonly load: () => Promise<{ readonly parsers: Parsers }>;
  /** How the paths of the sources begin that guide the search, and whose coverage is reported. */
  readonly sources: readonly string[];
}

export const targets: Readonly<Record<string, Target>> = {
  frames: {
    load: () => import('./targets/frames.ts'),
    sources: [
      'protocol/frames/command',
      'protocol/frames/header-',
      'protocol/scanning/',
      'protocol/json/json-unescape.ts',
      'protocol/codecs/header.ts',
      'protocol/codecs/fields.ts',
      'network/remoting/frame-cutter.ts',
    ],
  },
  json: {
    load: () => import('./targets/json.ts'),
    sources: [
      'protocol/json/json.ts',
      'protocol/json/json-split.ts',
      'protocol/codecs/body.ts',
      'protocol/bodies/registration.ts',
      'protocol/bodies/survey.ts',
    ],
  },
  properties: {
    load: () => import('./targets/properties.ts'),
    sources: [
      'protocol/properties/properties.ts',
      'protocol/properties/property-list.ts',
      'protocol/properties/property-scan',
    ],
  },
  batches: {
    load: () => import('./targets/batches.ts'),
    sources: [
      'protocol/messages/batch.ts',
      'protocol/messages/record.ts',
      'protocol/messages/lz4-frame.ts',
      'client/messages/message-decoding.ts',
    ],
  },
  filters: {
    load: () => import('./targets/filters.ts'),
    sources: ['protocol/filters/', 'protocol/messages/tag-expression.ts'],
  },
  http2: {
    load: () => import('./targets/http2.ts'),
    sources: [
      'network/grpc/frame-reader.ts',
      'network/grpc/client.ts',
      'network/grpc/session.ts',
      'network/grpc/stream',
      'network/grpc/receiver.ts',
      'network/grpc/settings.ts',
      'network/grpc/gzip.ts',
      'network/grpc/byte-queue.ts',
      'network/grpc/sender.ts',
    ],
  },
  'http-requests': {
    load: () => import('./targets/http-requests.ts'),
    sources: [
      'network/grpc/http1/',
      'proxy/http/decoding.ts',
      'proxy/http/fields.ts',
      'proxy/http/cloud-events.ts',
    ],
  },
  hpack: {
    load: () => import('./targets/hpack.ts'),
    sources: ['network/grpc/header-', 'network/grpc/huffman.ts', 'network/grpc/request-headers.ts'],
  },
  protobuf: {
    load: () => import('./targets/protobuf.ts'),
    sources: ['proxy/api/protobuf'],
  },
  'proxy-headers': {
    load: () => import('./targets/proxy-headers.ts'),
    sources: ['network/remoting/proxy-header.ts', 'network/remoting/first-bytes.ts'],
  },
  raft: {
    load: () => import('./targets/raft.ts'),
    sources: ['raft/codec.ts', 'raft/storage.ts'],
  },
  'dashboard-bodies': {
    load: () => import('./targets/dashboard-bodies.ts'),
    sources: ['dashboard/bodies/'],
  },
  replication: {
    load: () => import('./targets/replication.ts'),
    sources: [
      'broker/replication/protocols.ts',
      'broker/replication/master-link.ts',
      'store/appending/record-copier.ts',
      'store/dispatch/replay.ts',
    ],
  },
  store: {
    load: () => import('./targets/store.ts'),
    sources: [
      'store/log/log-scan.ts',
      'store/recovery/recovery.ts',
      'store/checkpoint/checkpoint.ts',
      'store/queues/',
      'store/index/',
      'store/light/table-file.ts',
      'store/light/light-entries.ts',
      'store/compaction/file-pairs.ts',
      'broker/tables/files/metadata-file.ts',
      'broker/send/timers/timer-check.ts',
      'broker/send/timers/timer-log.ts',
    ],
  },
  journals: {
    load: () => import('./targets/journals.ts'),
    sources: [
      'broker/storing/journal/replay.ts',
      'broker/storing/journal/records.ts',
      'broker/storing/journal/tables.ts',
      'broker/storing/journal/queue-changes.ts',
      'broker/consume/pop/journal',
      'broker/consume/pop/state',
      'store/light/light-changes.ts',
    ],
  },
  backups: {
    load: () => import('./targets/backups.ts'),
    sources: [
      'network/bucket/s3-versions.ts',
      'broker/security/keys/key-file.ts',
      'broker/features/backup/encrypted-archive.ts',
      'broker/features/backup/tar.ts',
      'broker/features/backup/restore.ts',
      'broker/features/backup/catalog.ts',
      'broker/features/backup/choice.ts',
      'broker/features/backup/download.ts',
    ],
  },
  configuration: {
    load: () => import('./targets/configuration.ts'),
    sources: [
      'runtime/config/properties.ts',
      'runtime/config/json-settings.ts',
      'runtime/typed-text.ts',
      'runtime/config/settings-file.ts',
      'runtime/config/load.ts',
      'runtime/config/read-setting.ts',
      'runtime/config/options.ts',
      'runtime/nearest.ts',
    ],
  },
  manifests: {
    load: () => import('./targets/manifests.ts'),
    sources: [
      'runtime/config/yaml/',
      'manifest/reading/',
      'manifest/schema/',
      'manifest/fields/',
      'manifest/kinds/',
      'cli/admin/users/take-over.ts',
      'cli/migrate/plan/apache-operator.ts',
    ],
  },
  'dashboard-api': {
    load: () => import('./targets/dashboard-api.ts'),
    sources: [
      'dashboard/http/api-routes.ts',
      'dashboard/http/gate.ts',
      'dashboard/http/login-routes.ts',
      'dashboard/api/',
      'dashboard/routes/',
      'dashboard/actions/',
      'dashboard/login/accounts.ts',
    ],
  },
  texts: {
    load: () => import('./targets/texts.ts'),
    sources: [
      'network/access/address-range.ts',
      'admin/users/plain-acl.ts',
      'broker/storing/times.ts',
      'cli/admin/times.ts',
      'client/messages/trace-records.ts',
      'protocol/messages/host.ts',
      'protocol/messages/recall-handle.ts',
      'protocol/messages/receipt-handle.ts',
      'protocol/messages/search-key.ts',
      'proxy/api/transaction-id.ts',
      'proxy/receiving/receipt-handle.ts',
    ],
  },
};

/** `name` is `target.parser`. */
export async function requireParser(name: string): Promise<Parser> {
  const [target = '', own = ''] = name.split('.');
  const { parsers } = await requireTarget(target).load();
  if (Object.hasOwn(parsers, own)) return parsers[own] as Parser;
  throw new Error(`Cannot fuzz "${name}": ${target} has ${Object.keys(parsers).join(', ')}`);
}

export function requireTarget(name: string): Target {
  if (Object.hasOwn(targets, name)) return targets[name] as Target;
  throw new Error(`Cannot fuzz "${name}": the targets are ${Object.keys(targets).join(', ')}`);
}
