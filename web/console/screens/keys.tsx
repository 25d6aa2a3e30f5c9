// The API keys, and how to add and revoke one. They are in a file of each node, so the console cannot change them.
import type { Result } from '../api'
import { useConsole, useTexts } from '../context'
import { Badge, Card, Empty, Head, Loaded } from '../parts/card'
import { Tabs } from '../parts/controls'
import { Table, type Column } from '../parts/table'
import { oneOf, type Route } from '../route'
import { usePoll } from '../use-poll'

type ServiceKey = Result<'service_keys.list'>['keys'][number]

const tabs = ['here', 'all'] as const

export function Keys({ route }: { route: Route }) {
  const t = useTexts()
  const { api, namespace, mayOperate } = useConsole()
  const tab = oneOf(tabs, route.query['tab'])
  const poll = usePoll(() => api.call('service_keys.list', {}), [])
  const isShown = (key: ServiceKey) => tab === 'all' || [namespace, '*'].includes(key.namespace)
  const columns: Column<ServiceKey>[] = [
    { title: t.keys.name, cell: key => <b>{key.name}</b> },
    { title: t.namespaces.name, cell: key => (key.namespace === '*' ? t.keys.ofAll : key.namespace) },
    {
      title: t.keys.scopes,
      kind: 'main',
      cell: key => (
        <span class="first-line">
          {key.scopes.map(scope => (
            <Badge key={scope}>{scope}</Badge>
          ))}
        </span>
      ),
    },
  ]
  const empty = <Empty icon="key" title={t.keys.none} />
  return (
    <>
      <Head title={t.screens.keys} about={t.keys.about} />
      {mayOperate && (
        <div class="toolbar">
          <Tabs route={route} name="tab" label={t.screens.keys} choices={tabs} chosen={tab} titles={t.keys.tabs} />
        </div>
      )}
      <div class="card">
        <Loaded poll={poll}>
          {({ keys }) => <Table rows={keys.filter(isShown)} columns={columns} empty={empty} />}
        </Loaded>
      </div>
      <Card title={t.keys.add}>
        <p class="inset">
          <code>madang token service NAME --namespace {namespace} --scope users,send_as</code>
        </p>
        <p class="inset">{t.keys.howToAdd}</p>
      </Card>
      <Card title={t.keys.revoke}>
        <p class="inset">{t.keys.howToRevoke}</p>
      </Card>
    </>
  )
}
