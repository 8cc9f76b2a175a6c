/** One message: its life, its body and its properties. */
import { ActionButton } from '../actions/dialog.tsx';
import { formOf } from '../actions/forms.ts';
import { addressOf, changeQuery, useView } from '../address.ts';
import type { Message } from '../answers.ts';
import { mayChange, useApi } from '../api.ts';
import { Badge, Card, Code, Definitions, Link, PageHeader, Time } from '../parts/layout.tsx';
import { Empty, Loaded, Notice } from '../parts/states.tsx';
import { showBytes, UNKNOWN } from '../texts/format.ts';
import { t } from '../texts/language.ts';
import { LiteTopicLink } from './lite-topics.tsx';
import { MessageLife } from './message-life.tsx';

const FORMATS = {
  json: 'JSON',
  text: 'UTF-8',
  gb18030: 'GB18030',
  protobuf: 'Protobuf',
  msgpack: 'MessagePack',
  hex: 'Hex',
};
const DEAD_LETTERS = '%DLQ%';

export function MessagePage({ place }: { readonly place: readonly string[] }) {
  const path = ['messages', ...place];
  const reading = useApi<Message>(addressOf(path, { format: useView().query['format'] }));
  const [topic = ''] = place;
  const { data } = reading;
  const group = topic.startsWith(DEAD_LETTERS) ? topic.slice(DEAD_LETTERS.length) : undefined;
  return (
    <>
      <PageHeader
        title={data?.messageId ?? t('Message')}
        parent={[topic, ['topics', topic]]}
        badges={group && <Badge tone="critical">{t('Dead letter')}</Badge>}
      >
        {data && group && mayChange('operator', group) && (
          <ActionButton
            form={formOf('resend-dead-letters', t('Resend'), {
              group,
              ids: [data.offsetMessageId],
            })}
            kind="primary"
          />
        )}
      </PageHeader>
      <Loaded reading={reading}>
        {(message) => (
          <div class="columns top-aligned">
            <div class="stack">
              <MessageLife message={message} />
              <Details message={message} />
            </div>
            <div class="stack">
              <Body message={message} download={`api${addressOf([...path, 'body'])}`} />
              <Card title={t('Properties')}>
                <Definitions pairs={message.properties.map(({ key, value }) => [key, value])} />
              </Card>
            </div>
          </div>
        )}
      </Loaded>
    </>
  );
}

function Details({ message }: { readonly message: Message }) {
  const { brokerName, liteTopic, priority, queueId, queueOffset, topic, trace } = message;
  return (
    <Card title={t('Details')}>
      <Definitions
        pairs={[
          [t('Topic'), <Link key="topic" to="topics" name={topic} />],
          ...(liteTopic === null
            ? []
            : [
                [
                  t('Lite topic'),
                  <LiteTopicLink key="lite" topic={topic} name={liteTopic} />,
                ] as const,
              ]),
          ...(priority === null ? [] : [[t('Priority'), priority] as const]),
          [t('Queue and offset'), `${brokerName}:${queueId} · ${queueOffset}`],
          [t('Stored'), <Time key="time" timestamp={message.storeTimestamp} isExact />],
          [t('Tag'), message.tag ?? UNKNOWN],
          [t('Keys'), message.keys.join(' ') || UNKNOWN],
          [t('Offset id'), message.offsetMessageId],
          [t('Producer'), message.bornHost],
          [t('Retries'), message.reconsumeTimes],
          ...(trace === null
            ? []
            : [[t('Trace id'), <TraceLink key="trace" {...trace} />] as const]),
        ]}
      />
    </Card>
  );
}

function TraceLink({ id, url }: NonNullable<Message['trace']>) {
  if (url === null) return <>{id}</>;
  return (
    <a href={url} target="_blank" rel="noreferrer">
      {id}
    </a>
  );
}

function Body({
  message: { body, bodyBytes, bodyError },
  download,
}: {
  readonly message: Message;
  readonly download: string;
}) {
  const title = `${t('Body')} · ${showBytes(bodyBytes)}`;
  if (body === null) {
    return (
      <Card title={title}>
        <Empty
          title={t('Your role does not allow this')}
          hint={t('Bodies need the role reader.')}
        />
      </Card>
    );
  }
  const tools = (
    <div class="segments" role="group" aria-label={t('Format')}>
      {body.formats.map((format) => (
        <button
          key={format}
          type="button"
          aria-pressed={format === body.format}
          onClick={() => changeQuery({ format })}
        >
          {FORMATS[format]}
        </button>
      ))}
    </div>
  );
  return (
    <Card title={title} tools={tools}>
      {bodyError !== null && (
        <Notice
          tone="critical"
          kind="undecodable"
          title={t(
            'The body is marked as compressed, but cannot be decompressed. It is shown as it is stored.',
          )}
        >
          <p>{bodyError}</p>
        </Notice>
      )}
      <div class={`body ${body.format}`}>
        <Code text={body.text} label={t('Body')} />
      </div>
      <div class="card-footer">
        <span class="muted">{body.isCut && t('Only the first 64 KiB are shown.')}</span>
        <a class="button" download href={download}>
          {t('Download')}
        </a>
      </div>
    </Card>
  );
}
