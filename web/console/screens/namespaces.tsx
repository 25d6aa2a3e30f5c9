// The namespaces of the cluster, with their usage and limits. Only the operator sees them.
import { ChatError, type ActiveMonth, type NamespaceState, type TenantUsage } from '@madang/chat/api'
import { useConsole, useTexts } from '../context'
import { bytes, number } from '../format'
import { Action, Badge, Card, Empty, Head, Loaded, Silent } from '../parts/card'
import { useConfirm, type Answers, type Question } from '../parts/confirm'
import { Pager, Search, usePages } from '../parts/controls'
import { Table, type Column } from '../parts/table'
import { addressOf, type Route } from '../route'
import type { Texts } from '../texts'
import { usePoll } from '../use-poll'

type Limits = Pick<NamespaceState, 'max_users' | 'max_file_bytes'>

const pageSize = 50
const mebibyte = 1 << 20

// used returns an amount, followed by its limit if it has one.
const used = (format: typeof number, amount: number | undefined, limit: number | undefined, t: Texts) =>
  limit ? `${format(amount, t)} / ${format(limit, t)}` : format(amount, t)

// The node returns all namespaces in one response, so the search and the pages are local.
export function Namespaces({ route }: { route: Route }) {
  const t = useTexts()
  const { api } = useConsole()
  const confirm = useConfirm()
  const q = route.query['q']?.toLowerCase() ?? ''
  const pages = usePages<number>(q)
  const list = async () => (await api.call('cluster.namespaces', {})).namespaces
  const poll = usePoll(list, [])
  const create: Question = {
    ...t.namespaces.create,
    fields: (
      <>
        <label class="field">
          {t.namespaces.name}
          <input name="name" required autocomplete="off" autocapitalize="off" spellcheck={false} />
        </label>
        <LimitFields />
      </>
    ),
    run: async answers => {
      const namespace = answers.field('name')
      const limits = limitsOf(answers)
      // namespaces.put would replace the limits of an existing namespace.
      const exists = (await list()).some(row => row.namespace === namespace && row.state !== 'deleted')
      if (exists) throw new ChatError('conflict', t.namespaces.exists)
      await api.call('namespaces.put', { namespace, ...limits })
      location.hash = addressOf('namespaces', namespace)
    },
  }
  const columns: Column<NamespaceState>[] = [
    {
      title: t.namespaces.name,
      kind: 'main',
      cell: ({ namespace }) => <a href={addressOf('namespaces', namespace)}>{namespace}</a>,
    },
    { title: t.namespaces.state, cell: row => <State {...row} /> },
    { title: t.screens.users, kind: 'figure', cell: row => used(number, row.usage?.users, row.max_users, t) },
    { title: t.screens.rooms, kind: 'figure', cell: row => number(row.usage?.rooms, t) },
    { title: t.rooms.tabs.messages, kind: 'figure', cell: row => number(row.usage?.messages, t) },
    {
      title: t.namespaces.files,
      kind: 'figure',
      cell: row => used(bytes, row.usage?.file_bytes, row.max_file_bytes, t),
    },
  ]
  return (
    <>
      <Head title={t.screens.namespaces} about={t.namespaces.about}>
        <Action
          label={create.action}
          onClick={() => {
            confirm(create)
          }}
        />
      </Head>
      <div class="toolbar">
        <Search route={route} label={t.namespaces.name} />
      </div>
      <div class="card">
        <Loaded poll={poll}>
          {all => {
            const rows = all.filter(row => row.namespace.toLowerCase().includes(q))
            const first = pages.cursor ?? 0
            const next = first + pageSize
            const empty = <Empty icon="globe" title={t.noMatch} />
            return (
              <>
                <Table rows={rows.slice(first, next)} columns={columns} keyOf={row => row.namespace} empty={empty} />
                <Pager pages={pages} page={{ more: next < rows.length, next }} />
              </>
            )
          }}
        </Loaded>
      </div>
    </>
  )
}

function State({ state, suspended }: Pick<NamespaceState, 'state' | 'suspended'>) {
  const shown = suspended && state === 'served' ? 'suspended' : state
  return <Badge tone={shown === 'served' ? 'good' : 'warn'}>{useTexts().namespaces.states[shown]}</Badge>
}

export function Namespace({ route: { id: namespace } }: { route: Route }) {
  const t = useTexts()
  const { api, namespace: own } = useConsole()
  const poll = usePoll(() => api.call('namespaces.usage', { namespace }), [])
  const usage = poll.data.value
  const about = usage?.suspended && <State state="served" suspended />
  return (
    <>
      <Head title={namespace} about={about} back={[addressOf('namespaces'), t.screens.namespaces]}>
        {usage &&
          (['rooms', 'users'] as const).map(screen => (
            <a key={screen} class="button" href={addressOf(screen, '', { ns: namespace === own ? '' : namespace })}>
              {t.namespaces.show[screen]}
            </a>
          ))}
        {usage && namespace !== own && <Actions usage={usage} />}
      </Head>
      <Loaded poll={poll}>{data => <Usage usage={data} />}</Loaded>
    </>
  )
}

function Usage({ usage }: { usage: TenantUsage }) {
  const t = useTexts()
  const totals = [
    [t.screens.users, number, usage.users, usage.max_users],
    [t.status.connections, number, usage.connections],
    [t.screens.rooms, number, usage.rooms],
    [t.rooms.tabs.messages, number, usage.messages],
    [t.namespaces.messageBytes, bytes, usage.message_bytes],
    [t.namespaces.files, bytes, usage.file_bytes, usage.max_file_bytes],
  ] as const
  const columns: Column<ActiveMonth>[] = [
    { title: t.namespaces.month, kind: 'main', cell: row => row.month },
    { title: t.screens.users, kind: 'figure', cell: row => number(row.users, t) },
  ]
  const empty = <Empty icon="person" title={t.namespaces.noneActive} />
  return (
    <div class="stack">
      <Silent nodes={usage.silent} />
      <dl class="totals">
        {totals.map(([label, format, amount, limit]) => (
          <div key={label} class="card">
            <dt>{label}</dt>
            <dd>
              {format(amount, t)}
              {limit && <div class="hint">/ {format(limit, t)}</div>}
            </dd>
          </div>
        ))}
      </dl>
      <Card title={t.namespaces.activeUsers}>
        <Table rows={usage.active_users.toReversed()} columns={columns} empty={empty} />
      </Card>
    </div>
  )
}

function Actions({ usage }: { usage: TenantUsage }) {
  const t = useTexts().namespaces
  const { api } = useConsole()
  const confirm = useConfirm()
  const { namespace, suspended = false } = usage
  const questions: Question[] = [
    {
      ...t.limit(namespace),
      fields: <LimitFields {...usage} />,
      run: answers => api.call('namespaces.put', { namespace, ...limitsOf(answers) }),
    },
    {
      ...t[suspended ? 'resume' : 'suspend'](namespace),
      isDangerous: !suspended,
      run: () => api.call('namespaces.put', { namespace, suspended: !suspended }),
    },
  ]
  return questions.map((question, index) => (
    <Action
      key={index}
      label={question.action}
      isDangerous={!!question.isDangerous}
      onClick={() => {
        confirm(question)
      }}
    />
  ))
}

function LimitFields({ max_users: users, max_file_bytes: fileBytes }: Limits) {
  const t = useTexts().namespaces
  const limit = { type: 'number', min: 0, placeholder: t.noLimit } as const
  return (
    <>
      <label class="field">
        {t.maxUsers}
        <input {...limit} name="users" defaultValue={users} />
      </label>
      <label class="field">
        {t.maxFiles}
        <input {...limit} name="files" step="any" defaultValue={fileBytes && fileBytes / mebibyte} />
      </label>
    </>
  )
}

// An empty field becomes 0, which removes the limit.
const limitsOf = ({ field }: Answers): Limits => ({
  max_users: Number(field('users')),
  max_file_bytes: Math.ceil(Number(field('files')) * mebibyte),
})
