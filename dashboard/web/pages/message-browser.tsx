/** Browses a topic's messages: the newest, from a given time, by filter, or as a live tail. */
import { useEffect, useState } from 'preact/hooks';
import { optionsOf } from '../actions/forms.ts';
import { addressOf, changeQuery, type Query, useView } from '../address.ts';
import type { MessageList, Topic } from '../answers.ts';
import { call, may, type Problem, type Reading } from '../api.ts';
import { type Field, Fields, initialValues, inputOf } from '../parts/form.tsx';
import { Card } from '../parts/layout.tsx';
import { emptyText, Loaded, Notice } from '../parts/states.tsx';
import { Table } from '../parts/table.tsx';
import { t } from '../texts/language.ts';
import { keyOfMessage, messageColumns, ScanFooter, useScan } from './message-table.tsx';

const TAIL_MS = 1000;
const TAIL_MESSAGES = 100;

interface Selection {
  readonly topic: string;
  readonly query: Query;
}

export function MessageBrowser({
  topic,
  queues,
}: {
  readonly topic: string;
  readonly queues: Topic['queues'];
}) {
  const { queue, from, to, tag, text, sql, live } = useView().query;
  const [, brokerName, queueId] = /^(.*):(\d+)$/.exec(queue ?? '') ?? [];
  const filter = { brokerName, queueId, tag, text, sql };
  const places = optionsOf(queues.map((one) => `${one.brokerName}:${one.queueId}`));
  const fields: Field[] = [
    ...(may('reader', topic, 'Get')
      ? [{ name: 'text', label: t('Text in body or key'), type: 'text', value: text } as const]
      : []),
    { name: 'tag', label: t('Tag'), type: 'text', value: tag, placeholder: 'TagA || TagB' },
    {
      name: 'sql',
      label: t('SQL92 filter'),
      type: 'text',
      value: sql,
      placeholder: "region = 'eu'",
    },
    { name: 'queue', label: t('Queue'), type: [['', t('All')], ...places], value: queue },
    { name: 'from', label: t('From'), type: 'time', value: from },
    { name: 'to', label: t('Until'), type: 'time', value: to },
  ];
  return (
    <Card>
      <FilterForm
        key={[queue, from, to, tag, text, sql].join()}
        fields={fields}
        isLive={live !== undefined}
      />
      {live === undefined ? (
        <Pages topic={topic} query={{ ...filter, from, to, order: from && 'oldest' }} />
      ) : (
        <Tail topic={topic} query={filter} />
      )}
    </Card>
  );
}

function FilterForm({
  fields,
  isLive,
}: {
  readonly fields: readonly Field[];
  readonly isLive: boolean;
}) {
  const [values, setValues] = useState(initialValues(fields));
  const submit = (event: Event): void => {
    event.preventDefault();
    const input = inputOf(fields, values) as Query;
    const live =
      isLive && input['from'] === undefined && input['to'] === undefined ? 'yes' : undefined;
    changeQuery({ ...Object.fromEntries(fields.map(({ name }) => [name, input[name]])), live });
  };
  return (
    <form class="message-filter" onSubmit={submit}>
      <Fields fields={fields} values={values} onChange={setValues} />
      <div class="row">
        <button type="submit">{t('Filter')}</button>
        <button
          type="button"
          aria-pressed={isLive}
          onClick={() => changeQuery({ live: isLive ? undefined : 'yes' })}
        >
          {t('Live tail')}
        </button>
      </div>
    </form>
  );
}

function Pages({ topic, query }: Selection) {
  const scan = useScan<MessageList>(['topics', topic, 'messages'], query);
  const isFiltered = Object.values(query).some(Boolean);
  const title = scan.data?.hasMore
    ? t('No match so far')
    : isFiltered
      ? t('Nothing matches the filter')
      : t('The topic has no messages');
  return (
    <>
      <Messages reading={scan} empty={title} />
      <ScanFooter scan={scan} topic={topic} query={query} />
    </>
  );
}

/** Polls for the newest messages and skips the rest, so it never falls behind a busy topic. */
function Tail({ topic, query }: Selection) {
  const [reading, setReading] = useState<Reading<MessageList>>({ isLoading: true });
  const path = ['topics', topic, 'messages'];
  useEffect(() => {
    const stopper = new AbortController();
    let timer: number | undefined;
    let data: MessageList | undefined;
    const read = async (): Promise<void> => {
      let problem: Problem | undefined;
      if (!document.hidden) {
        // Sends no start time if there is no filter, so that all viewers share one read on the server.
        const from = Object.values(query).some(Boolean) ? data?.newestTimestamp : undefined;
        try {
          data = joined(
            await call<MessageList>(addressOf(path, { ...query, from }), undefined, stopper.signal),
            data,
          );
        } catch (error) {
          problem = error as Problem;
        }
      }
      if (stopper.signal.aborted) return;
      setReading({ data, problem, isLoading: false });
      timer = setTimeout(() => void read(), TAIL_MS);
    };
    void read();
    return () => {
      stopper.abort();
      clearTimeout(timer);
    };
  }, [addressOf(path, query)]);
  return (
    <>
      <Messages reading={reading} empty={t('Waiting for messages…')} />
      <div class="card-footer muted">
        {t('Shows the newest messages every second. On a busy topic it skips those in between.')}
      </div>
    </>
  );
}

function joined(page: MessageList, before: MessageList | undefined): MessageList {
  const all = new Map(
    [...page.messages, ...(before?.messages ?? [])].map((one) => [keyOfMessage(one), one]),
  );
  return { ...page, messages: [...all.values()].slice(0, TAIL_MESSAGES) };
}

function Messages({
  reading,
  empty,
}: {
  readonly reading: Reading<MessageList>;
  readonly empty: string;
}) {
  return (
    <Loaded reading={reading}>
      {({ messages, gaps, refusals }) => (
        <>
          {refusals.length > 0 && (
            <Notice
              tone="warning"
              kind="refused"
              title={t(
                'Some queues cannot be read. Check the read queues and the permission of the topic, or its tiered storage.',
              )}
            >
              <p>{refusals[0]}</p>
            </Notice>
          )}
          <Table
            label={t('Messages')}
            columns={Object.values(messageColumns())}
            rows={messages}
            rowsAtFirst={Infinity}
            keyOf={keyOfMessage}
            empty={refusals.length > 0 ? [t('Not known')] : emptyText(gaps, empty)}
          />
        </>
      )}
    </Loaded>
  );
}
