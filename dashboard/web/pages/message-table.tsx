/** What all lists of messages share: the columns, the paging and the export. */
import { useEffect, useState } from 'preact/hooks';
import { addressOf, linkTo, pathOfMessage, type Query } from '../address.ts';
import type { MessageList, MessageSummary } from '../answers.ts';
import { call, changes, may, type Problem, type Reading } from '../api.ts';
import { Badge, Time } from '../parts/layout.tsx';
import type { Column } from '../parts/table.tsx';
import { useStore } from '../store.ts';
import { showBytes, showCount } from '../texts/format.ts';
import { t } from '../texts/language.ts';

const PAGE_MESSAGES = 50;
/** A filtered scan pauses after this many requests, until the person asks for more. */
const REQUESTS_MAX = 10;

export function keyOfMessage(message: MessageSummary): string {
  return pathOfMessage(message).join();
}

export function messageColumns() {
  return {
    time: {
      title: t('Stored'),
      kind: 'narrow',
      cell: (message) => (
        <a href={linkTo(pathOfMessage(message))}>
          <Time timestamp={message.storeTimestamp} isExact />
        </a>
      ),
    },
    place: {
      title: t('Queue and offset'),
      kind: 'narrow',
      cell: (one) => (
        <span class="muted">{`${one.brokerName}:${one.queueId} · ${one.queueOffset}`}</span>
      ),
    },
    tag: {
      title: t('Tag'),
      cell: ({ tag }) =>
        tag && (
          <span class="clipped short">
            <Badge>{tag.slice(0, 100)}</Badge>
          </span>
        ),
    },
    keys: {
      title: t('Keys'),
      cell: ({ keys }) => <span class="clipped short">{keys.join(' ').slice(0, 200)}</span>,
    },
    body: { title: t('Body'), kind: 'wide', cell: (message) => <BodyStart message={message} /> },
  } satisfies Record<string, Column<MessageSummary>>;
}

function BodyStart({ message: { preview, bodyBytes } }: { readonly message: MessageSummary }) {
  if (preview !== null && !preview.isBinary) {
    return <span class="clipped mono">{preview.text}</span>;
  }
  return <span class="clipped mono muted">{`${showBytes(bodyBytes)} ${preview?.text ?? ''}`}</span>;
}

export interface Scan<List> extends Reading<List> {
  readonly more: () => void;
  readonly stop: () => void;
}

/** Loads one page of messages. If there is a filter, that may take several requests. */
export function useScan<List extends MessageList>(
  path: readonly string[],
  query: Query,
): Scan<List> {
  const [reading, setReading] = useState<Reading<List>>({ isLoading: true });
  const [stopper, setStopper] = useState<AbortController>();
  const read = async (before: List | undefined, signal: AbortSignal): Promise<void> => {
    const wanted = (before?.messages.length ?? 0) + PAGE_MESSAGES;
    let data = before;
    for (let requests = 1, isLoading = true; isLoading; requests++) {
      const page = await call<List>(
        addressOf(path, { ...query, cursor: data?.cursor }),
        undefined,
        signal,
      );
      if (signal.aborted) return;
      data = {
        ...page,
        messages: [...(data?.messages ?? []), ...page.messages],
        scanned: (data?.scanned ?? 0) + page.scanned,
      };
      isLoading = page.hasMore && data.messages.length < wanted && requests < REQUESTS_MAX;
      setReading({ data, isLoading });
    }
  };
  const start = (before?: List): void => {
    const next = new AbortController();
    setStopper(next);
    setReading({ data: before, isLoading: true });
    read(before, next.signal).catch((problem: Problem) => {
      if (!next.signal.aborted) setReading(({ data }) => ({ data, problem, isLoading: false }));
    });
  };
  useEffect(() => start(), [addressOf(path, query), useStore(changes)]);
  useEffect(() => () => stopper?.abort(), [stopper]);
  const stop = (): void => {
    stopper?.abort();
    setReading({ ...reading, isLoading: false });
  };
  return { ...reading, more: () => start(reading.data), stop };
}

export function ScanFooter({
  scan,
  topic,
  query,
}: {
  readonly scan: Scan<MessageList>;
  readonly topic: string;
  readonly query: Query;
}) {
  const { data, isLoading } = scan;
  if (data === undefined) return null;
  const counts = { found: showCount(data.messages.length), scanned: showCount(data.scanned) };
  const exportLink = (format: string) =>
    `api${addressOf(['topics', topic, 'export'], { ...query, format })}`;
  return (
    <div class="card-footer">
      <span class="muted" role="status">
        {t('{found} shown, {scanned} read', counts)}
      </span>
      <div class="row">
        {may('reader', topic, 'Get') && data.messages.length > 0 && (
          <>
            <a class="button" download href={exportLink('csv')}>
              {t('Export CSV')}
            </a>
            <a class="button" download href={exportLink('jsonl')}>
              {t('Export JSON')}
            </a>
          </>
        )}
        {data.hasMore && (
          <button type="button" onClick={isLoading ? scan.stop : scan.more}>
            {isLoading ? t('Stop') : t('Read more')}
          </button>
        )}
      </div>
    </div>
  );
}
