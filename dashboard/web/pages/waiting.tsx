/** Delayed messages and open transactions, for one topic or for all topics. */
import { ActionButton } from '../actions/dialog.tsx';
import { formOf } from '../actions/forms.ts';
import { addressOf, linkTo, useView } from '../address.ts';
import type { DelayedList, TransactionList } from '../answers.ts';
import { mayChange, useApi } from '../api.ts';
import { Segments } from '../parts/filters.tsx';
import { Card, Link, PageHeader, Time } from '../parts/layout.tsx';
import { emptyText, Loaded, Notice, Partial } from '../parts/states.tsx';
import { type Column, Table } from '../parts/table.tsx';
import { showCount, showDuration } from '../texts/format.ts';
import { t } from '../texts/language.ts';

type Waiting = Pick<
  DelayedList['messages'][number],
  'topic' | 'messageId' | 'offsetMessageId' | 'keys' | 'bornTimestamp'
>;

interface Selection {
  readonly topic?: string | undefined;
}

/** Refreshes rarely, because each refresh scans a system topic on every broker. */
const REFRESH_MS = 30_000;

export function WaitingPage() {
  return (
    <>
      <PageHeader
        title={t('Not delivered yet')}
        hint={t(
          'Consumers do not see a message before it is due, or before its transaction is committed.',
        )}
      />
      <WaitingTables />
    </>
  );
}

export function WaitingTables({ topic }: Selection) {
  return (
    <>
      <Delayed topic={topic} />
      <Transactions topic={topic} />
    </>
  );
}

function commonColumns(): Column<Waiting>[] {
  return [
    {
      title: t('Message'),
      kind: 'mono',
      cell: (one) => (
        <a href={linkTo(['messages'], { text: one.offsetMessageId })}>{one.messageId}</a>
      ),
    },
    { title: t('Topic'), cell: ({ topic }) => <Link to="topics" name={topic} /> },
    { title: t('Keys'), cell: ({ keys }) => <span class="clipped short">{keys.join(' ')}</span> },
  ];
}

function More({ isShown }: { readonly isShown: boolean }) {
  return isShown ? (
    <div class="card-footer muted">{t('More are waiting; only the first are shown.')}</div>
  ) : null;
}

export function Delayed({ topic }: Selection) {
  const reading = useApi<DelayedList>(
    addressOf(['delayed'], { topic, kind: useView().query['kind'] }),
    REFRESH_MS,
  );
  const kinds = [
    ['messages', t('Messages')],
    ['retries', t('Retries')],
  ] as const;
  const handle = {
    label: t('Recall handle'),
    hint: t('The producer got it when it sent the message.'),
  };
  const recall = formOf('recall-message', t('Recall a message'), {}, { handle });
  return (
    <Card
      title={t('Delayed messages')}
      tools={
        <>
          {mayChange('operator', topic ?? '') && <ActionButton form={recall} kind="small" />}
          {topic === undefined && <Segments field="kind" label={t('Type')} options={kinds} />}
        </>
      }
    >
      <Loaded reading={reading}>
        {({ messages, hasMore, isCut, gaps }) => (
          <>
            <Partial gaps={gaps} />
            {isCut && (
              <Notice
                tone="warning"
                kind="cut"
                title={t(
                  'There are too many delayed messages to read them all here, so some may be missing.',
                )}
              >
                <p>
                  {t(
                    'A search by id or key finds any of them, and gantry admin delayed list reads more.',
                  )}
                </p>
              </Notice>
            )}
            <Table
              label={t('Delayed messages')}
              rows={messages}
              rowsAtFirst={15}
              keyOf={({ offsetMessageId }) => offsetMessageId}
              empty={isCut ? [t('Not known')] : emptyText(gaps, t('No message waits for its time'))}
              columns={[
                ...commonColumns(),
                { title: t('Due'), cell: (one) => <Time timestamp={one.dueTimestamp} /> },
                {
                  title: t('Due in'),
                  kind: 'number',
                  cell: (one) => showDuration(Math.max(0, one.dueTimestamp - Date.now())),
                },
              ]}
            />
            <More isShown={hasMore} />
          </>
        )}
      </Loaded>
    </Card>
  );
}

function Transactions({ topic }: Selection) {
  const { state = 'open' } = useView().query;
  const reading = useApi<TransactionList>(
    addressOf(['transactions'], { topic, state }),
    REFRESH_MS,
  );
  const states = [
    ['open', t('Open')],
    ['given up', t('Given up')],
  ] as const;
  const check: Column<Waiting> = {
    title: t('Action'),
    kind: 'narrow',
    cell: (one) =>
      mayChange('operator', one.topic) && (
        <ActionButton
          form={formOf('check-transactions', t('Ask the producer'), {
            state,
            ids: [one.offsetMessageId],
          })}
          kind="small"
        />
      ),
  };
  return (
    <Card
      title={t('Transactions')}
      tools={<Segments field="state" label={t('State')} options={states} />}
    >
      <Loaded reading={reading}>
        {({ messages, hasMore, isCut, gaps }) => (
          <>
            <Partial gaps={gaps} />
            {isCut && (
              <Notice
                tone="warning"
                kind="cut"
                title={t(
                  'There are too many transactions to read them all, so some may be missing.',
                )}
              />
            )}
            <Table
              label={t('Transactions')}
              rows={messages}
              rowsAtFirst={15}
              keyOf={({ offsetMessageId }) => offsetMessageId}
              empty={isCut ? [t('Not known')] : emptyText(gaps, t('No such transaction'))}
              columns={[
                ...commonColumns(),
                { title: t('Producer group'), cell: (one) => one.producerGroup },
                { title: t('Started'), cell: (one) => <Time timestamp={one.bornTimestamp} /> },
                { title: t('Checks'), kind: 'number', cell: (one) => showCount(one.checks) },
                ...(mayChange('operator', '') ? [check] : []),
              ]}
            />
            <More isShown={hasMore} />
          </>
        )}
      </Loaded>
    </Card>
  );
}
