/** The replicas of a broker group: their roles, their figures, and how safe the copies are. */
import { linkTo } from '../address.ts';
import type { BrokerGroup, Replica } from '../answers.ts';
import { may } from '../api.ts';
import { Badge, Time, type Tone } from '../parts/layout.tsx';
import { Notice } from '../parts/states.tsx';
import { Table } from '../parts/table.tsx';
import {
  showBytes,
  showCount,
  showDuration,
  showRate,
  showRatio,
  showTime,
  UNKNOWN,
} from '../texts/format.ts';
import { type Text, t } from '../texts/language.ts';

function roleOf({ error, isMaster, isInSync, state }: Replica): readonly [Tone, Text] {
  if (error !== null) return ['critical', 'No answer'];
  if (state === 'standby') return ['info', 'Standby'];
  if (isMaster) {
    return state === 'read only' ? ['warning', 'Master, read only'] : ['info', 'Master'];
  }
  if (isInSync === null) return ['plain', 'Replica'];
  return isInSync ? ['ok', 'In sync'] : ['warning', 'Not in sync'];
}

function RoleBadge({ replica, hasId }: { readonly replica: Replica; readonly hasId?: boolean }) {
  const [tone, role] = roleOf(replica);
  return <Badge tone={tone}>{hasId ? `${replica.id} · ${t(role)}` : t(role)}</Badge>;
}

export function ReplicaBadges({ group }: { readonly group: BrokerGroup }) {
  return (
    <span class="row">
      {group.replicas.map((replica) => (
        <RoleBadge key={replica.address} replica={replica} hasId />
      ))}
    </span>
  );
}

export function ratesOf(groups: readonly BrokerGroup[]) {
  const all = groups.flatMap(({ replicas }) => replicas);
  const sum = (values: readonly (number | null)[]) =>
    values.reduce((total, value) => (value === null ? total : (total ?? 0) + value), null);
  const masters = all.filter(({ isMaster }) => isMaster);
  return {
    inPerSecond: sum(masters.map((one) => one.inPerSecond)),
    outPerSecond: sum(all.map((one) => one.outPerSecond)),
    inToday: sum(masters.map((one) => one.inToday)),
    outToday: sum(all.map((one) => one.outToday)),
  };
}

export function Safety({
  group: { lossesTolerated: count, replicas, site },
}: {
  readonly group: BrokerGroup;
}) {
  if (site?.state === 'standby') return null;
  if (!replicas.some(({ isMaster, error }) => isMaster && error === null)) {
    return (
      <Notice
        tone="critical"
        kind="safety"
        title={t('The group has no master, and takes no messages.')}
      />
    );
  }
  if (count === null) {
    return (
      <Notice
        tone="info"
        kind="safety"
        title={t('It is not known how many brokers the group can lose.')}
      />
    );
  }
  if (count === 0) {
    return (
      <Notice
        tone={replicas.length > 1 ? 'warning' : 'info'}
        kind="safety"
        title={t('If the disk of the master is lost now, acknowledged messages may be lost.')}
      />
    );
  }
  return (
    <Notice
      tone="ok"
      kind="safety"
      title={t(
        'The group can lose {count} of its brokers now without losing an acknowledged message.',
        { count: showCount(count) },
      )}
    />
  );
}

export function StandbyAge({ group: { site } }: { readonly group: BrokerGroup }) {
  if (!site?.completeTimestamp) return null;
  const facts = { time: showTime(site.completeTimestamp), age: showDuration(site.lagMs) };
  return (
    <Notice
      tone="info"
      kind="site"
      title={t('The standby is complete until {time}, {age} ago.', facts)}
    />
  );
}

export function ServerAddress({ address }: { readonly address: string }) {
  return may('viewer') ? (
    <a href={linkTo(['settings'], { server: address })}>{address}</a>
  ) : (
    <>{address}</>
  );
}

export function ReplicaTable({ group }: { readonly group: BrokerGroup }) {
  return (
    <Table
      label={group.brokerName}
      rows={group.replicas}
      keyOf={({ address }) => address}
      columns={[
        { title: t('Id'), cell: ({ id }) => id, kind: 'narrow' },
        { title: t('Address'), cell: ({ address }) => <ServerAddress address={address} /> },
        { title: t('Role'), cell: (replica) => <RoleBadge replica={replica} /> },
        {
          title: t('Behind'),
          cell: (one) => (one.isMaster ? UNKNOWN : showBytes(one.behindBytes)),
          kind: 'number',
        },
        {
          title: t('Produced'),
          cell: (one) => showRate(one.isMaster ? one.inPerSecond : null),
          kind: 'number',
        },
        { title: t('Delivered'), cell: (one) => showRate(one.outPerSecond), kind: 'number' },
        { title: t('Disk'), cell: (one) => showRatio(one.diskUsedRatio), kind: 'number' },
        {
          title: t('Version'),
          cell: ({ version }) => version?.replace(/^V/, '').replaceAll('_', '.') ?? UNKNOWN,
        },
        { title: t('Started'), cell: (one) => <Time timestamp={one.startTimestamp} /> },
      ]}
    />
  );
}
