/** Finds messages by an id, a key or a tag, in one topic or in all, and says what was searched. */
import { useEffect, useState } from 'preact/hooks';
import { addressOf, changeQuery, type Query, useView } from '../address.ts';
import type { MessageHits, MessageSummary } from '../answers.ts';
import { call, changes, type Problem, type Reading } from '../api.ts';
import { type Field, Fields, initialValues, inputOf } from '../parts/form.tsx';
import { Card, Link, PageHeader } from '../parts/layout.tsx';
import { Empty, Loaded, Notice } from '../parts/states.tsx';
import { Table } from '../parts/table.tsx';
import { useStore } from '../store.ts';
import { showCount } from '../texts/format.ts';
import { t } from '../texts/language.ts';
import { keyOfMessage, messageColumns } from './message-table.tsx';

export function MessageSearchPage() {
  const { by, text, topic } = useView().query;
  const key = [by, text, topic, useStore(changes)].join();
  return (
    <>
      <PageHeader title={t('Find a message')} />
      <Card key={key}>
        <SearchForm query={{ by, text, topic }} />
        {text ? (
          <Hits query={{ by, text, topic }} />
        ) : (
          <Empty
            title={t('Enter a message id or a key')}
            hint={t('To browse by time, tag or content, open a topic.')}
          />
        )}
      </Card>
    </>
  );
}

function SearchForm({ query: { by, text, topic } }: { readonly query: Query }) {
  const kinds = [
    ['', t('Message id or key')],
    ['key', t('Key: all hits in a topic')],
    ['tag', t('Tag: all hits in a topic')],
  ] as const;
  const fields: Field[] = [
    { name: 'by', label: t('Search by'), type: kinds, value: by },
    { name: 'text', label: t('Search for'), type: 'text', value: text, isNeeded: true },
    { name: 'topic', label: t('Topic'), type: 'text', value: topic, placeholder: t('All') },
  ];
  const [values, setValues] = useState(initialValues(fields));
  const submit = (event: Event): void => {
    event.preventDefault();
    changeQuery({ by: undefined, topic: undefined, ...(inputOf(fields, values) as Query) });
    changes.set(changes.value + 1);
  };
  return (
    <form class="message-filter search-form" onSubmit={submit}>
      <Fields fields={fields} values={values} onChange={setValues} />
      <button type="submit" class="primary">
        {t('Search')}
      </button>
    </form>
  );
}

/** Searches topic after topic until it finds something, or the person stops it. */
function Hits({ query }: { readonly query: Query }) {
  const [reading, setReading] = useState<Reading<MessageHits>>({ isLoading: true });
  const { data, isLoading } = reading;
  useEffect(() => {
    if (!isLoading) return undefined;
    const stopper = new AbortController();
    call<MessageHits>(
      addressOf(['messages'], { ...query, cursor: data?.cursor ?? undefined }),
      undefined,
      stopper.signal,
    ).then(
      (page) => {
        const all = new Map(
          [...(data?.messages ?? []), ...page.messages].map((one) => [keyOfMessage(one), one]),
        );
        const messages = [...all.values()].toSorted(
          (left, right) => right.storeTimestamp - left.storeTimestamp,
        );
        const errors = [...new Set([...(data?.errors ?? []), ...page.errors])];
        const isNew = messages.length > (data?.messages.length ?? 0);
        setReading({
          data: { ...page, messages, errors, isCut: page.isCut || data?.isCut === true },
          isLoading: page.cursor !== null && !isNew,
        });
      },
      (problem: Problem) =>
        stopper.signal.aborted || setReading({ data, problem, isLoading: false }),
    );
    return () => stopper.abort();
  }, [reading]);
  return (
    <Loaded reading={reading}>
      {(hits) => (
        <HitTable
          hits={hits}
          isLoading={isLoading}
          isPaged={query['by'] !== undefined}
          toggle={() => setReading({ data, isLoading: !isLoading })}
        />
      )}
    </Loaded>
  );
}

function HitTable({
  hits,
  isLoading,
  isPaged,
  toggle,
}: {
  readonly hits: MessageHits;
  readonly isLoading: boolean;
  readonly isPaged: boolean;
  readonly toggle: () => void;
}) {
  const { messages, errors, cursor, topicCount, topicsLeft } = hits;
  const { time, tag, keys, body } = messageColumns();
  const topic = {
    title: t('Topic'),
    kind: 'narrow',
    cell: (one: MessageSummary) => <Link to="topics" name={one.topic} />,
  } as const;
  const more = isPaged ? t('Find older messages') : t('Search the other topics');
  const hint = t(
    'An id or key must match exactly. Brokers find only messages that they still store, and at most 32 for each key and topic. Messages that were sent as a batch are stored with the id of the batch: search for their keys.',
  );
  return (
    <>
      {hits.isCut && (
        <Notice
          tone="warning"
          kind="cut"
          title={t(
            'There may be more hits: a broker returns only the newest. A search for the key in one topic finds all.',
          )}
        />
      )}
      {errors.length > 0 && (
        <Notice tone="warning" kind="partial" title={t('Some brokers could not be searched.')}>
          <p>{errors[0]}</p>
        </Notice>
      )}
      <Table
        label={t('Messages')}
        columns={[time, topic, tag, keys, body]}
        rows={messages}
        keyOf={keyOfMessage}
        empty={
          cursor === null ? [t('No message found'), isPaged ? '' : hint] : [t('No match so far')]
        }
      />
      <div class="card-footer">
        <span class="muted" role="status">
          {t('Topics searched: {done} of {total}', {
            done: showCount(topicCount - topicsLeft),
            total: showCount(topicCount),
          })}
        </span>
        {cursor !== null && (
          <button type="button" onClick={toggle}>
            {isLoading ? t('Stop') : more}
          </button>
        )}
      </div>
    </>
  );
}
