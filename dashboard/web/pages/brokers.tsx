/** The page of all servers, and the page of one broker group. Both update live. */
import { ActionButton } from '../actions/dialog.tsx';
import { changeMaster } from '../actions/forms.ts';
import type { BrokerGroup, Overview, Replica } from '../answers.ts';
import { mayChange } from '../api.ts';
import { overview } from '../live.ts';
import { Charts } from '../parts/chart.tsx';
import { Badge, Card, Figures, Link, PageHeader, Time } from '../parts/layout.tsx';
import { Empty, Loading } from '../parts/states.tsx';
import { type Column, Table } from '../parts/table.tsx';
import { useStore } from '../store.ts';
import { showBytes, showCount, showDuration, showRatio, UNKNOWN } from '../texts/format.ts';
import { t } from '../texts/language.ts';
import { EventTable, TimeLine } from './elections.tsx';
import { Findings } from './findings.tsx';
import { ReplicaTable, ratesOf, Safety, ServerAddress, StandbyAge } from './replicas.tsx';

const MODES = {
  single: 'Single broker',
  configured: 'Fixed master',
  controller: 'Elected by controllers',
  dledger: 'DLedger',
} as const;

export function BrokersPage() {
  const data = useStore(overview);
  return (
    <>
      <PageHeader title={t('Brokers')} />
      {data === undefined && <Loading />}
      {data?.brokerGroups.map((group) => (
        <Card
          key={group.brokerName}
          title={<Link to="brokers" name={group.brokerName} />}
          tools={<Kind group={group} />}
        >
          <ReplicaTable group={group} />
        </Card>
      ))}
      {data && <Servers data={data} />}
      {data && (
        <Card title={t('Elections and restarts')}>
          <EventTable events={data.events} hasGroup />
        </Card>
      )}
    </>
  );
}

function Kind({ group: { cluster, mode, implementation } }: { readonly group: BrokerGroup }) {
  return (
    <>
      <Badge>{cluster}</Badge>
      <Badge>{t(MODES[mode])}</Badge>
      {implementation === 'java' && <Badge>Apache RocketMQ</Badge>}
    </>
  );
}

function Servers({ data: { controllers, nameServers } }: { readonly data: Overview }) {
  const columns: Column<{
    readonly address: string;
    readonly error: string | null;
    readonly isLeader?: boolean;
  }>[] = [
    { title: t('Address'), cell: ({ address }) => <ServerAddress address={address} /> },
    {
      title: t('State'),
      cell: ({ error, isLeader }) => {
        if (error !== null) return <Badge tone="critical">{t('No answer')}</Badge>;
        return isLeader ? (
          <Badge tone="info">{t('Leader')}</Badge>
        ) : (
          <Badge tone="ok">{t('Ready')}</Badge>
        );
      },
    },
  ];
  return (
    <div class="columns">
      <Card title={t('Name servers')}>
        <Table
          label={t('Name servers')}
          columns={columns}
          rows={nameServers}
          keyOf={({ address }) => address}
        />
      </Card>
      {controllers.length > 0 && (
        <Card title={t('Controllers')}>
          <Table
            label={t('Controllers')}
            rows={controllers}
            columns={[
              ...columns,
              { title: t('Term'), cell: ({ term }) => term ?? UNKNOWN, kind: 'number' },
            ]}
            keyOf={({ address }) => address}
          />
        </Card>
      )}
    </div>
  );
}

export function BrokerGroupPage({ name }: { readonly name: string }) {
  const data = useStore(overview);
  const group = data?.brokerGroups.find(({ brokerName }) => brokerName === name);
  const hasMaster = group?.replicas.some(({ isMaster, error }) => isMaster && error === null);
  return (
    <>
      <PageHeader
        title={name}
        parent={[t('Brokers'), ['brokers']]}
        badges={group && <Kind group={group} />}
      >
        {group?.mode === 'controller' && mayChange('admin') && (
          <ActionButton form={changeMaster(hasMaster ? 'hand-over' : 'force-election', group)} />
        )}
      </PageHeader>
      {data === undefined && <Loading />}
      {data &&
        (group ? <GroupContents data={data} group={group} /> : <Empty title={t('Not found')} />)}
    </>
  );
}

function GroupContents({ data, group }: { readonly data: Overview; readonly group: BrokerGroup }) {
  const { brokerName, epoch, mode, replicas } = group;
  const events = data.events.filter((event) => event.brokerName === brokerName);
  const master = replicas.find(({ isMaster }) => isMaster);
  const leader = data.controllers.find(({ isLeader }) => isLeader);
  const findings = data.findings.filter(
    ({ kind, subject }) =>
      (subject.type === 'brokerGroup' && subject.name === brokerName) ||
      (kind === 'noControllerLeader' && mode === 'controller'),
  );
  const rates = ratesOf([group]);
  const leadership = leader
    ? t('Controller {id} leads in term {term}', {
        id: leader.id,
        term: String(leader.term ?? UNKNOWN),
      })
    : t('No controller leads');
  return (
    <>
      <Findings findings={findings} />
      {!findings.some(({ severity }) => severity === 'critical') && <Safety group={group} />}
      <StandbyAge group={group} />
      <Card
        title={t('Replicas')}
        tools={epoch !== null && <Badge>{t('Epoch {epoch}', { epoch: showCount(epoch) })}</Badge>}
      >
        <ReplicaTable group={group} />
      </Card>
      <Card
        title={t('Elections and restarts')}
        tools={mode === 'controller' && <span class="muted">{leadership}</span>}
      >
        <TimeLine group={group} events={events} nowTimestamp={data.timestamp} />
        <EventTable events={events} />
      </Card>
      <Figures
        pairs={[
          [t('Produced today'), showCount(rates.inToday)],
          [t('Delivered today'), showCount(rates.outToday)],
          [t('Keeps messages for'), showDuration(master?.retentionMs)],
          [t('Oldest message'), <Time key="oldest" timestamp={master?.oldestTimestamp ?? null} />],
        ]}
      />
      {master?.tier && <TieredStorage tier={master.tier} />}
      <Charts subject={{ brokerName }} />
    </>
  );
}

function TieredStorage({ tier }: { readonly tier: NonNullable<Replica['tier']> }) {
  const reads = tier.cacheHits + tier.cacheMisses;
  return (
    <Figures
      pairs={[
        [t('In tiered storage'), showBytes(tier.storedBytes)],
        [t('Not uploaded yet'), showBytes(tier.waitingBytes)],
        [t('Not uploaded since'), <Time key="since" timestamp={tier.oldestWaitingTimestamp} />],
        [t('Requests to the bucket'), showCount(tier.requests)],
        [t('Cache hits'), showRatio(reads === 0 ? null : tier.cacheHits / reads)],
      ]}
    />
  );
}
