/** The frame around every page: navigation, search, the connection state, and preferences. */
import type { ComponentChildren } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { ActionDialog } from './actions/dialog.tsx';
import { linkTo, useView } from './address.ts';
import type { Session } from './answers.ts';
import { call, may, seesCluster, session as sessionStore, tenantsOf } from './api.ts';
import { followCluster, isOffline, overview } from './live.ts';
import { AuditPage, UsersPage } from './pages/access.tsx';
import { BrokerGroupPage, BrokersPage } from './pages/brokers.tsx';
import { GroupPage } from './pages/group.tsx';
import { DeadLettersPage, GroupsPage } from './pages/groups.tsx';
import { MessagePage } from './pages/message.tsx';
import { MessageSearchPage } from './pages/message-search.tsx';
import { OverviewPage } from './pages/overview.tsx';
import { ProducersPage } from './pages/producers.tsx';
import { SettingsPage } from './pages/settings.tsx';
import { TenantsPage } from './pages/tenants.tsx';
import { TopicPage } from './pages/topic.tsx';
import { TopicsPage } from './pages/topics.tsx';
import { WaitingPage } from './pages/waiting.tsx';
import { Icon, type IconName } from './parts/icon.tsx';
import { Badge, PageHeader } from './parts/layout.tsx';
import { Preferences } from './parts/preferences.tsx';
import { SearchBox } from './parts/search-box.tsx';
import { Notice } from './parts/states.tsx';
import { useStore } from './store.ts';
import { showTime, showZone } from './texts/format.ts';
import { type Text, t } from './texts/language.ts';

interface Section {
  readonly title: Text;
  readonly icon: IconName;
  readonly isShown?: () => boolean;
  /** Renders the section. `names` holds the remaining segments of the path. */
  readonly draw: (names: readonly string[]) => ComponentChildren;
}

const SECTIONS: Readonly<Record<string, Section>> = {
  '': { title: 'Overview', icon: 'overview', draw: () => <OverviewPage /> },
  brokers: {
    title: 'Brokers',
    icon: 'brokers',
    isShown: seesCluster,
    draw: ([name]) => (name ? <BrokerGroupPage name={name} /> : <BrokersPage />),
  },
  topics: {
    title: 'Topics',
    icon: 'topics',
    draw: ([name]) => (name ? <TopicPage name={name} /> : <TopicsPage />),
  },
  groups: {
    title: 'Consumer groups',
    icon: 'groups',
    draw: ([name]) => (name ? <GroupPage name={name} /> : <GroupsPage />),
  },
  producers: { title: 'Producers', icon: 'producers', draw: () => <ProducersPage /> },
  messages: {
    title: 'Find a message',
    icon: 'messages',
    draw: (place) => (place.length > 0 ? <MessagePage place={place} /> : <MessageSearchPage />),
  },
  'dead-letters': { title: 'Dead letters', icon: 'deadLetters', draw: () => <DeadLettersPage /> },
  waiting: { title: 'Not delivered yet', icon: 'waiting', draw: () => <WaitingPage /> },
  settings: {
    title: 'Settings',
    icon: 'settings',
    isShown: () => may('viewer'),
    draw: () => <SettingsPage />,
  },
  tenants: {
    title: 'Tenants',
    icon: 'tenants',
    isShown: () => may('admin') || tenantsOf('viewer').length > 0,
    draw: ([name]) => <TenantsPage name={name} />,
  },
  users: {
    title: 'Users and rules',
    icon: 'users',
    isShown: () => may('admin') || tenantsOf('admin').length > 0,
    draw: () => <UsersPage />,
  },
  audit: { title: 'Audit', icon: 'audit', isShown: () => may('admin'), draw: () => <AuditPage /> },
};

export function Frame({ session }: { readonly session: Session }) {
  const { path } = useView();
  const [first = '', ...names] = path;
  const page = path.join('/');
  const main = useRef<HTMLElement>(null);
  useEffect(followCluster, []);
  useEffect(() => {
    scrollTo(0, 0);
    main.current?.focus({ preventScroll: true });
  }, [page]);
  const section = Object.hasOwn(SECTIONS, first) ? SECTIONS[first] : undefined;
  return (
    <div class="frame">
      <Sidebar session={session} current={first} />
      <header class="top">
        <SearchBox />
        <div class="row">
          {session.isReadOnly && <Badge>{t('Read only')}</Badge>}
          <Liveness />
          <Preferences />
          <Account session={session} />
        </div>
      </header>
      <main ref={main} tabIndex={-1}>
        <OfflineNotice />
        <StandbyNotice />
        <UnknownTenants />
        <div key={page} class="stack">
          {section ? (
            section.draw(names)
          ) : (
            <PageHeader title={t('Not found')} hint={t('There is no page at this address.')} />
          )}
        </div>
        <ActionDialog />
      </main>
    </div>
  );
}

function StandbyNotice() {
  const states = new Set(useStore(overview)?.brokerGroups.map(({ site }) => site?.state));
  if (!states.has('standby') || states.has('primary')) return null;
  const title = t(
    'This site is a standby. For clients, messages and changes, use the dashboard of the primary.',
  );
  return <Notice tone="info" kind="standby" title={title} />;
}

function Sidebar({ session, current }: { readonly session: Session; readonly current: string }) {
  const clusters = new Set(useStore(overview)?.brokerGroups.map(({ cluster }) => cluster));
  return (
    <nav class="sidebar" aria-label={t('Pages')}>
      <div class="brand">
        <img src="logo.svg" alt="" width="30" height="30" />
        <div>
          <strong>Gantry</strong>
          <small>{[...clusters].join(', ')}</small>
        </div>
      </div>
      {Object.entries(SECTIONS)
        .filter(([, { isShown }]) => isShown?.() ?? true)
        .map(([name, { title, icon }]) => (
          <a key={name} href={linkTo([name])} aria-current={name === current ? 'page' : undefined}>
            <Icon name={icon} />
            {t(title)}
          </a>
        ))}
      {session.otherDashboards.length > 0 && <small class="heading">{t('Other clusters')}</small>}
      {session.otherDashboards.map(({ name, url }) => (
        <a key={url} href={url}>
          <Icon name="brokers" />
          {name}
        </a>
      ))}
      <small class="about">
        <span>{t('Times in {zone}', { zone: showZone() })}</span>
        <span>
          {session.version} · <a href="api/openapi.json">API</a>
        </span>
      </small>
    </nav>
  );
}

function Liveness() {
  const isDown = useStore(isOffline);
  const timestamp = useStore(overview)?.tablesTimestamp;
  if (isDown) return <Badge tone="critical">{t('Offline')}</Badge>;
  if (timestamp === undefined) return null;
  return (
    <span class="live">{t('Figures of {time}', { time: showTime(timestamp).slice(11) })}</span>
  );
}

function OfflineNotice() {
  if (!useStore(isOffline)) return null;
  return (
    <Notice tone="critical" role="alert" kind="offline" title={t('The dashboard does not answer')}>
      <p>{t('What you see may be old. The page connects again by itself.')}</p>
    </Notice>
  );
}

function UnknownTenants() {
  const grants = useStore(overview)?.grants ?? [];
  const unknown = grants.flatMap(({ names, tenant }) => (names?.length === 0 && tenant) || []);
  if (unknown.length === 0) return null;
  const title = t('Tenant {name} is not known', { name: [...new Set(unknown)].join(', ') });
  return (
    <Notice tone="warning" kind="unknownTenant" title={title}>
      <p>
        {t('It does not exist, or the brokers do not answer. Its topics and groups are hidden.')}
      </p>
    </Notice>
  );
}

function Account({ session: { login, person } }: { readonly session: Session }) {
  if (!login.isNeeded || person === null) return null;
  const roles = person.grants.map(({ role, tenant }) => (tenant ? `${tenant}: ${role}` : role));
  const logOut = (): void =>
    void call<Session>('/logout', {}).then(
      (ended) => sessionStore.set(ended),
      () => isOffline.set(true),
    );
  return (
    <>
      <span class="person">{person.name}</span>
      <Badge>{[...new Set(roles)].join(', ')}</Badge>
      <button type="button" class="quiet" onClick={logOut}>
        {t('Log out')}
      </button>
    </>
  );
}
