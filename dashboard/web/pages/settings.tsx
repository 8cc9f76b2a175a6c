/** The settings of one server. */
import { ActionButton } from '../actions/dialog.tsx';
import { changeSetting } from '../actions/forms.ts';
import { addressOf, useView } from '../address.ts';
import type { Overview, Settings } from '../answers.ts';
import { mayChange, useApi } from '../api.ts';
import { overview } from '../live.ts';
import { type Options, SelectFilter, TextFilter } from '../parts/filters.tsx';
import { Card, PageHeader } from '../parts/layout.tsx';
import { Loaded } from '../parts/states.tsx';
import { type Column, Table } from '../parts/table.tsx';
import { useStore } from '../store.ts';
import { t } from '../texts/language.ts';

export function SettingsPage() {
  const data = useStore(overview);
  const servers = data === undefined ? [] : serversOf(data);
  const { server = servers[0]?.[0], search = '' } = useView().query;
  const reading = useApi<Settings>(server && addressOf(['settings'], { server }));
  const group = data?.brokerGroups.find(({ replicas }) =>
    replicas.some(({ address }) => address === server),
  );
  const columns: Column<Settings['settings'][number]>[] = [
    { title: t('Name'), cell: ({ key }) => key },
    { title: t('Value'), kind: 'mono', cell: ({ value }) => value },
  ];
  if (group && server && mayChange('admin')) {
    const targets: Options = [
      [group.brokerName, t('All brokers of {group}', { group: group.brokerName })],
      [server, server],
    ];
    columns.push({
      title: t('Action'),
      kind: 'narrow',
      cell: ({ key, value }) => (
        <ActionButton form={changeSetting(targets, key, value)} label={t('Change')} kind="small" />
      ),
    });
  }
  return (
    <>
      <PageHeader title={t('Settings')} />
      <Card>
        <div class="toolbar">
          <TextFilter label={t('Filter by name')} />
          <SelectFilter field="server" label={t('Server')} options={servers} />
        </div>
        <Loaded reading={reading}>
          {({ settings }) => (
            <Table
              label={t('Settings')}
              columns={columns}
              rows={settings.filter(({ key }) =>
                key.toLowerCase().includes(search.trim().toLowerCase()),
              )}
              rowsAtFirst={50}
              keyOf={({ key }) => key}
              empty={[t('Nothing matches the filter')]}
            />
          )}
        </Loaded>
      </Card>
    </>
  );
}

function serversOf({ brokerGroups, controllers, nameServers }: Overview): Options {
  const named = (kind: string, servers: readonly { readonly address: string }[]) =>
    servers.map(({ address }) => [address, `${kind} · ${address}`] as const);
  return [
    ...brokerGroups.flatMap(({ brokerName, replicas }) => named(brokerName, replicas)),
    ...named(t('Name server'), nameServers),
    ...named(t('Controller'), controllers),
  ];
}
