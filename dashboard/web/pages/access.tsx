/** The pages for admins: the brokers' users with their rules, and the dashboard's audit log. */
import { ActionButton } from '../actions/dialog.tsx';
import { createUser, formOf, putRule, updateUser } from '../actions/forms.ts';
import { useView } from '../address.ts';
import type { AuditRecords, Users } from '../answers.ts';
import { mayAdminister, useApi } from '../api.ts';
import { TextFilter } from '../parts/filters.tsx';
import { Badge, Card, Links, PageHeader, Time } from '../parts/layout.tsx';
import { Loaded, Partial } from '../parts/states.tsx';
import { type Column, Table } from '../parts/table.tsx';
import { UNKNOWN } from '../texts/format.ts';
import { t } from '../texts/language.ts';

const RESULTS = {
  started: ['info', 'Confirmed'],
  done: ['ok', 'Done'],
  stopped: ['warning', 'Stopped'],
  failed: ['critical', 'Failed'],
  refused: ['critical', 'Refused'],
} as const;

export function UsersPage() {
  const reading = useApi<Users>('/users');
  return (
    <>
      <PageHeader
        title={t('Users and rules')}
        hint={t(
          'Clients sign their requests as these users. They are not the accounts of this dashboard.',
        )}
      >
        {reading.data && mayAdminister() && <ActionButton form={createUser()} kind="primary" />}
      </PageHeader>
      <Loaded reading={reading}>
        {({ users, rules, gaps }) => (
          <>
            <Partial gaps={gaps} />
            <Card title={t('Users')}>
              <Table
                label={t('Users')}
                columns={userColumns()}
                rows={users}
                keyOf={(_user, index) => index}
                empty={[t('The brokers have no users')]}
              />
            </Card>
            <Card
              title={t('Rules')}
              tools={
                mayAdminister() &&
                users.length > 0 && (
                  <ActionButton
                    form={putRule([...new Set(users.map(({ user }) => user))])}
                    kind="small"
                  />
                )
              }
            >
              <Table
                label={t('Rules')}
                columns={ruleColumns()}
                rows={rules}
                keyOf={(_rule, index) => index}
                empty={[t('The brokers have no rules')]}
              />
            </Card>
          </>
        )}
      </Loaded>
    </>
  );
}

function actionColumns<Row>(cell: Column<Row>['cell']): Column<Row>[] {
  return mayAdminister() ? [{ title: t('Action'), kind: 'narrow', cell }] : [];
}

function userColumns(): Column<Users['users'][number]>[] {
  return [
    {
      title: t('Name'),
      cell: ({ user, isManaged }) => (
        <span class="row">
          {user}
          {isManaged && <Badge tone="info">{t('Managed')}</Badge>}
        </span>
      ),
    },
    { title: t('Type'), cell: ({ type }) => type },
    {
      title: t('Tenant'),
      cell: ({ tenant, isTenantAdmin }) => (
        <span class="row">
          {tenant}
          {isTenantAdmin && <Badge tone="info">{t('Administrator')}</Badge>}
        </span>
      ),
    },
    {
      title: t('Signs in with'),
      cell: ({ certificateSubject, hasPassword, tokenSubject }) => (
        <>
          {hasPassword && <div>{t('Password')}</div>}
          {tokenSubject && <div>{t('Token of {subject}', { subject: tokenSubject })}</div>}
          {certificateSubject && (
            <div>{t('Certificate of {subject}', { subject: certificateSubject })}</div>
          )}
        </>
      ),
    },
    {
      title: t('State'),
      cell: ({ status }) =>
        status === 'disable' ? (
          <Badge tone="warning">{t('Disabled')}</Badge>
        ) : (
          <Badge tone="ok">{t('Enabled')}</Badge>
        ),
    },
    { title: t('Broker groups'), cell: ({ brokers }) => <Links to="brokers" names={brokers} /> },
    ...actionColumns<Users['users'][number]>((row) => (
      <>
        <ActionButton form={updateUser(row)} label={t('Change')} kind="small" />{' '}
        <ActionButton
          form={formOf('delete-user', t('Delete user'), { user: row.user })}
          label={t('Delete')}
          kind="small"
        />
      </>
    )),
  ];
}

function ruleColumns(): Column<Users['rules'][number]>[] {
  return [
    { title: t('User'), cell: ({ user }) => user },
    {
      title: t('Decision'),
      cell: ({ decision }) => (
        <Badge tone={decision === 'Allow' ? 'ok' : 'critical'}>{decision}</Badge>
      ),
    },
    { title: t('Operations'), cell: ({ actions }) => actions.join(', ') },
    { title: t('Resource'), kind: 'mono', cell: ({ resource }) => resource },
    { title: t('Source addresses'), cell: ({ sourceIps }) => sourceIps.join(', ') || t('Any') },
    { title: t('Type'), cell: ({ policyType }) => policyType },
    ...actionColumns<Users['rules'][number]>(({ user, resource, policyType }) => (
      <ActionButton
        form={formOf('delete-rule', t('Delete rule'), {
          user,
          resource,
          isDefault: policyType === 'Default',
        })}
        label={t('Delete')}
        kind="small"
      />
    )),
  ];
}

export function AuditPage() {
  const reading = useApi<AuditRecords>('/audit', 10_000);
  const part = (useView().query['search'] ?? '').toLowerCase();
  return (
    <>
      <PageHeader
        title={t('Audit')}
        hint={t('The newest records since the dashboard has started. Its log has all of them.')}
      />
      <Card>
        <div class="toolbar">
          <TextFilter label={t('Filter')} />
        </div>
        <Loaded reading={reading}>
          {({ records }) => (
            <Table
              label={t('Audit')}
              rows={records.filter((record) =>
                Object.values(record).join(' ').toLowerCase().includes(part),
              )}
              rowsAtFirst={50}
              keyOf={(_record, index) => index}
              empty={[t('No records')]}
              columns={[
                {
                  title: t('Time'),
                  kind: 'narrow',
                  cell: ({ timestamp }) => <Time timestamp={timestamp} />,
                },
                {
                  title: t('Account'),
                  kind: 'narrow',
                  cell: ({ person, client }) => (
                    <>
                      {person ?? UNKNOWN}
                      <small>{client}</small>
                    </>
                  ),
                },
                { title: t('Action'), kind: 'narrow', cell: ({ action }) => action },
                {
                  title: t('Result'),
                  kind: 'narrow',
                  cell: ({ result }) => (
                    <Badge tone={RESULTS[result][0]}>{t(RESULTS[result][1])}</Badge>
                  ),
                },
                { title: t('Details'), kind: 'mono', cell: ({ details }) => details },
              ]}
            />
          )}
        </Loaded>
      </Card>
    </>
  );
}
