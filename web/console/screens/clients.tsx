// The connections of all nodes, the busiest or the slowest first.
import type { Result } from '../api'
import { useConsole, useTexts } from '../context'
import { age, bytes, dotted, number } from '../format'
import { Empty, Head, Loaded, Silent } from '../parts/card'
import { Search, Tabs } from '../parts/controls'
import { UserLink } from '../parts/names'
import { Lines, Table, type Column } from '../parts/table'
import { oneOf, type Route } from '../route'
import { usePoll } from '../use-poll'
import { Disconnect, hasAccount } from './user-devices'

type Client = Result<'clients'>['clients'][number]

const sorts = ['received', 'throttled', 'refused', 'lag', 'queued'] as const
const limit = 50

export function Clients({ route }: { route: Route }) {
  const t = useTexts()
  const { api } = useConsole()
  const sort = oneOf(sorts, route.query['sort'])
  const q = route.query['q']
  const poll = usePoll(() => api.call('clients', { sort, q, limit }), [sort, q])

  const figure = (name: typeof sorts[number] | 'sent', format = number): Column<Client> => ({
    title: t.clients.figures[name],
    kind: 'figure',
    isSorted: name === sort,
    cell: client => <span class={toneOf(name, client[name])}>{format(client[name], t)}</span>,
  })
  const columns: Column<Client>[] = [
    { title: t.clients.client, kind: 'main', cell: client => <Lines second={dotted(client.device, client.addr)}><UserLink user={client.user} /></Lines> },
    {
      title: t.clients.connection,
      cell: client => <Lines second={dotted(client.listener, client.protocol)}>{dotted(client.node, age(client.connected_at, t))}</Lines>,
    },
    figure('received'), figure('throttled'), figure('refused'), figure('sent'), figure('lag'), figure('queued', bytes),
  ]
  return (
    <>
      <Head title={t.screens.clients} about={t.clients.about[sort]} />
      <div class="toolbar">
        <Tabs route={route} name="sort" label={t.clients.order} choices={sorts} chosen={sort} titles={t.clients.sorts} />
        <Search route={route} label={t.clients.search} />
      </div>
      <div class="card">
        <Loaded poll={poll}>
          {({ clients, silent }) => (
            <>
              <Silent nodes={silent} />
              <Table
                rows={clients} columns={columns} keyOf={client => `${client.node}/${client.user}/${client.device}`}
                actions={({ user, device }) => hasAccount(user) && <Disconnect user={user} device={device} />}
                empty={<Empty icon="device" title={q ? t.noMatch : t.clients.none} />}
              />
              {clients.length === limit && <p class="hint foot">{t.clients.onlyFirst(limit)}</p>}
            </>
          )}
        </Loaded>
      </div>
    </>
  )
}

function toneOf(figure: string, value: number): string {
  if (value === 0) return 'soft'
  return figure === 'received' || figure === 'sent' ? '' : 'trouble'
}
