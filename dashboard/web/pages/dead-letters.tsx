/** The dead letters of a group, to read, export and resend. */
import { useState } from 'preact/hooks';
import { ActionButton } from '../actions/dialog.tsx';
import { formOf, resendAll } from '../actions/forms.ts';
import type { DeadLetterList } from '../answers.ts';
import { mayChange } from '../api.ts';
import { Badge, Card, Link } from '../parts/layout.tsx';
import { emptyText, Loaded } from '../parts/states.tsx';
import { type Column, Table } from '../parts/table.tsx';
import { showCount, UNKNOWN } from '../texts/format.ts';
import { t } from '../texts/language.ts';
import { keyOfMessage, messageColumns, ScanFooter, useScan } from './message-table.tsx';

type Letter = DeadLetterList['messages'][number];

export function DeadLetters({ group }: { readonly group: string }) {
  const scan = useScan<DeadLetterList>(['groups', group, 'dead-letters'], {});
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const letters = scan.data?.messages ?? [];
  const ids = letters
    .filter((one) => !one.isResent && chosen.includes(one.offsetMessageId))
    .map((one) => one.offsetMessageId);
  const mayResend = mayChange('operator', group) && letters.length > 0;
  const choice: Column<Letter> = {
    title: t('Select'),
    kind: 'narrow',
    cell: ({ offsetMessageId: id, messageId, isResent }) => (
      <input
        type="checkbox"
        aria-label={`${t('Select')} ${messageId}`}
        disabled={isResent === true}
        checked={ids.includes(id)}
        onChange={({ currentTarget }) =>
          setChosen(currentTarget.checked ? [...ids, id] : ids.filter((one) => one !== id))
        }
      />
    ),
  };
  const columns: Column<Letter>[] = [...(mayResend ? [choice] : []), ...letterColumns()];
  const label = t('Resend {count} selected', { count: showCount(ids.length) });
  return (
    <Card>
      {mayResend && (
        <div class="toolbar">
          <span class="muted">
            {t('A resent letter goes to its original topic, so every group of that topic gets it.')}
          </span>
          <div class="row">
            {ids.length > 0 && (
              <ActionButton
                form={formOf('resend-dead-letters', t('Resend dead letters'), { group, ids })}
                label={label}
                kind="primary"
              />
            )}
            <ActionButton form={resendAll(group)} label={t('Resend all')} />
          </div>
        </div>
      )}
      <Loaded reading={scan}>
        {({ gaps }) => (
          <Table
            label={t('Dead letters')}
            columns={columns}
            rows={letters}
            rowsAtFirst={Infinity}
            keyOf={keyOfMessage}
            empty={emptyText(gaps, t('The group has no dead letters'))}
          />
        )}
      </Loaded>
      {letters.length > 0 && <ScanFooter scan={scan} topic={`%DLQ%${group}`} query={{}} />}
    </Card>
  );
}

function letterColumns(): Column<Letter>[] {
  const { time, keys, body } = messageColumns();
  return [
    time,
    {
      title: t('Original topic'),
      kind: 'narrow',
      cell: ({ originTopic }) => <Link to="topics" name={originTopic} />,
    },
    keys,
    body,
    { title: t('Failures'), kind: 'number', cell: ({ failures }) => showCount(failures) },
    {
      title: t('Last error'),
      kind: 'wide',
      cell: ({ error }) => error !== null && <span class="clipped mono">{error}</span>,
    },
    {
      title: t('Resent'),
      kind: 'narrow',
      cell: ({ isResent }) =>
        isResent ? <Badge tone="ok">{t('Yes')}</Badge> : isResent === null ? UNKNOWN : t('No'),
    },
  ];
}
