/** The life of a message: the steps until it is in its topic, then the steps in each group. */
import { ActionButton } from '../actions/dialog.tsx';
import { formOf } from '../actions/forms.ts';
import { addressOf, pathOfMessage } from '../address.ts';
import type { Life, Message } from '../answers.ts';
import { mayChange, useApi } from '../api.ts';
import { Badge, Card, Link, Time, type Tone } from '../parts/layout.tsx';
import { Loaded, Partial } from '../parts/states.tsx';
import { showCount, showDuration } from '../texts/format.ts';
import { type Text, t } from '../texts/language.ts';

type Looks = Readonly<Record<string, readonly [Tone, Text]>>;

const STEPS: Looks = {
  born: ['plain', 'Sent by the producer'],
  prepared: ['plain', 'Stored in an open transaction'],
  checked: ['warning', 'The broker asked for the outcome'],
  committed: ['ok', 'Committed'],
  rolledBack: ['critical', 'Rolled back'],
  delayed: ['plain', 'Held until its time'],
  recalled: ['critical', 'Recalled: it will not be delivered'],
  stored: ['info', 'Stored in its topic'],
  retried: ['warning', 'Offered again'],
  received: ['info', 'Received'],
  consumed: ['ok', 'Consumed successfully'],
  failed: ['critical', 'Failed'],
  deadLetter: ['critical', 'Became a dead letter'],
  resent: ['info', 'Resent'],
  filteredOut: ['plain', 'Filtered out'],
  waiting: ['warning', 'Waiting'],
  passed: ['ok', 'The offset of the group has passed it'],
};

const STATES: Looks = {
  consumed: ['ok', 'Passed'],
  'not yet': ['warning', 'Waiting'],
  'filtered out': ['plain', 'Filtered out'],
  'to be tried again': ['warning', 'Waits for a retry'],
  'dead letter': ['critical', 'Dead letter'],
};

const NOT_KNOWN = ['plain', 'Not known'] as const;

export function MessageLife({ message }: { readonly message: Message }) {
  const reading = useApi<Life>(addressOf([...pathOfMessage(message), 'life']), 5000);
  return (
    <Card title={t('Life of the message')}>
      <Loaded reading={reading}>
        {({ steps, groups, groupsOmitted, hasTrace, gaps }) => (
          <>
            <Partial gaps={gaps} />
            <Steps steps={steps.filter(({ group }) => group === null)} />
            {groups.map((row) => (
              <div key={row.group} class="life-group" data-state={row.state}>
                <GroupHeading row={row} message={message} />
                <Steps
                  steps={steps.filter(({ group }) => group === row.group)}
                  before={row.facts['messagesBefore']}
                />
              </div>
            ))}
            <div class="card-footer muted">
              {groupsOmitted > 0 &&
                `${t('Groups that are not shown: {count}.', { count: showCount(groupsOmitted) })} `}
              {hasTrace
                ? t('Times of producers and consumers come from their own clocks.')
                : t(
                    'No client wrote a trace. An offset shows that a group has passed the message, but not when; a reset passes messages too.',
                  )}
            </div>
          </>
        )}
      </Loaded>
    </Card>
  );
}

function GroupHeading({
  row: { group, state },
  message,
}: {
  readonly row: Life['groups'][number];
  readonly message: Message;
}) {
  const [tone, label] = STATES[state] ?? NOT_KNOWN;
  const { topic, brokerName, queueId, queueOffset } = message;
  const form = formOf('redeliver-message', t('Deliver again'), {
    topic,
    brokerName,
    queueId,
    queueOffset,
    group,
  });
  return (
    <div class="row">
      <h3>
        <Link to="groups" name={group} />
      </h3>
      <Badge tone={tone}>{t(label)}</Badge>
      {mayChange('operator', group) && mayChange('operator', topic, 'Sub') && (
        <ActionButton form={form} kind="small" />
      )}
    </div>
  );
}

function Steps({
  steps,
  before,
}: {
  readonly steps: Life['steps'];
  readonly before?: number | undefined;
}) {
  return (
    <ol class="steps">
      {steps.map(({ kind, timestamp, host, durationMs, attempt, isRecorded }, at) => {
        const [tone, label] = STEPS[kind] ?? NOT_KNOWN;
        const details = [
          isRecorded ? t('Recorded') : t('Inferred'),
          attempt !== null && t('Attempt {count}', { count: showCount(attempt) }),
          host,
          durationMs !== null && showDuration(durationMs),
          kind === 'waiting' &&
            before !== undefined &&
            t('Messages before it: {count}', { count: showCount(before) }),
        ];
        return (
          <li
            key={kind + String(at)}
            class={`${tone} ${isRecorded ? '' : 'inferred'}`}
            data-step={kind}
          >
            <div>
              {t(label)}
              <small>{details.filter(Boolean).join(' · ')}</small>
            </div>
            {timestamp !== null && <Time timestamp={timestamp} isExact />}
          </li>
        );
      })}
    </ol>
  );
}
