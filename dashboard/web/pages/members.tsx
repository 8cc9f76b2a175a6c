/** The members of a consumer group and, on request, the stack traces of their threads. */
import { addressOf, changeQuery, useView } from '../address.ts';
import type { Group, Stacks } from '../answers.ts';
import { may, useApi } from '../api.ts';
import { Badge, Card, Code } from '../parts/layout.tsx';
import { Empty, Loaded } from '../parts/states.tsx';
import { Table } from '../parts/table.tsx';
import { showCount, showDuration, showRate, UNKNOWN } from '../texts/format.ts';
import { t } from '../texts/language.ts';

type Member = Group['members'][number];

export function Members({ name, group }: { readonly name: string; readonly group: Group }) {
  const hasStacks = useView().query['stacks'] !== undefined;
  const sum = ({ work }: Member, figure: 'consumedPerSecond' | 'failedPerSecond') =>
    showRate(work.length === 0 ? null : work.reduce((total, one) => total + one[figure], 0));
  const handlerMs = ({ work }: Member) =>
    work.length === 0 ? null : Math.max(...work.map((one) => one.handlerMs));
  return (
    <>
      <Card>
        <Table
          label={t('Members')}
          rows={group.members}
          keyOf={({ clientId, address }) => clientId + address}
          isMarked={({ clientId }) =>
            group.verdicts.some(({ members }) => members.includes(clientId))
          }
          empty={[t('No member is connected')]}
          columns={[
            { title: t('Client id'), cell: (member) => <Identity member={member} /> },
            { title: t('Subscriptions'), kind: 'mono', cell: subscriptionsOf },
            { title: t('Queues'), kind: 'number', cell: (member) => showCount(member.queues) },
            { title: t('Lag'), kind: 'number', cell: (member) => showCount(member.lag) },
            {
              title: t('Consumed'),
              kind: 'number',
              cell: (member) => sum(member, 'consumedPerSecond'),
            },
            {
              title: t('Failed'),
              kind: 'number',
              cell: (member) => sum(member, 'failedPerSecond'),
            },
            {
              title: t('Handler time'),
              kind: 'number',
              cell: (member) => showDuration(handlerMs(member)),
            },
          ]}
        />
        {!hasStacks && group.members.length > 0 && may('reader', name) && (
          <div class="card-footer">
            <button type="button" onClick={() => changeQuery({ stacks: 'yes' })}>
              {t('Show thread stacks')}
            </button>
          </div>
        )}
      </Card>
      {hasStacks && <ThreadStacks name={name} />}
    </>
  );
}

function Identity({ member }: { readonly member: Member }) {
  const { address, clientId, isHanging, language, protocol, version } = member;
  return (
    <>
      <span class="row">
        {clientId}
        {protocol === 'grpc' && <Badge tone="info">gRPC</Badge>}
        {isHanging && <Badge tone="critical">{t('Hangs')}</Badge>}
      </span>
      <small>{protocol === 'grpc' ? address : `${address} · ${language} ${version}`}</small>
    </>
  );
}

function subscriptionsOf({ subscriptions }: Member) {
  const own = subscriptions?.filter(({ topic }) => !topic.startsWith('%RETRY%'));
  return (
    own?.map(({ topic, expression }) => <div key={topic}>{`${topic}: ${expression}`}</div>) ??
    UNKNOWN
  );
}

function ThreadStacks({ name }: { readonly name: string }) {
  const reading = useApi<Stacks>(addressOf(['groups', name, 'stacks']));
  return (
    <Loaded reading={reading}>
      {({ members }) =>
        members.map(({ clientId, hasAnswered, stacks }) => (
          <Card key={clientId} title={clientId}>
            {stacks ? (
              <Code text={stacks} label={clientId} />
            ) : (
              <Empty
                title={hasAnswered ? t('This member sends no stacks') : t('No answer')}
                hint={t('Only the Java remoting client sends thread stacks.')}
              />
            )}
          </Card>
        ))
      }
    </Loaded>
  );
}
