// The webhooks of the cluster, and the events that their receivers did not accept.
import type { DeadInfo, WebhookInfo } from '@madang/chat/api'
import { useConsole, useTexts } from '../context'
import { dotted, moment, number } from '../format'
import { Action, Badge, Card, Empty, Head, Loaded } from '../parts/card'
import { useConfirm } from '../parts/confirm'
import { Pager, usePages } from '../parts/controls'
import { RoomLink } from '../parts/names'
import { Lines, Table, type Column } from '../parts/table'
import { usePoll } from '../use-poll'

export function Webhooks() {
  const t = useTexts()
  const { api } = useConsole()
  const poll = usePoll(() => api.call('webhooks', {}), [])
  const figure = (name: 'lag' | 'dead' | 'dropped'): Column<WebhookInfo> => ({
    title: t.webhooks.figures[name],
    kind: 'figure',
    cell: hook => <span class={hook[name] === 0 ? 'soft' : name === 'lag' ? '' : 'trouble'}>{number(hook[name], t)}</span>,
  })
  const columns: Column<WebhookInfo>[] = [
    { title: t.webhooks.webhook, kind: 'main', cell: hook => <Name hook={hook} /> },
    figure('lag'), figure('dead'), figure('dropped'),
  ]
  const none = <Empty icon="link" title={t.webhooks.none} hint={t.webhooks.hint} />
  return (
    <>
      <Head title={t.screens.webhooks} about={t.webhooks.about} />
      <Loaded poll={poll}>
        {({ webhooks }) => (
          <div class="stack">
            <div class="card"><Table rows={webhooks} columns={columns} keyOf={hook => hook.name} empty={none} /></div>
            {webhooks.filter(hook => hook.dead > 0).map(hook => <DeadLetters key={hook.name} hook={hook} />)}
          </div>
        )}
      </Loaded>
    </>
  )
}

function Name({ hook: { name, off, error } }: { hook: WebhookInfo }) {
  const t = useTexts()
  const state = off ? 'stopped' : error ? 'failing' : 'working'
  return (
    <Lines second={off ? t.webhooks.gone : error && <span lang="en">{error}</span>}>
      <b>{name}</b>
      <Badge tone={state === 'working' ? 'good' : 'bad'}>{t.webhooks.states[state]}</Badge>
    </Lines>
  )
}

function DeadLetters({ hook: { name, dead } }: { hook: WebhookInfo }) {
  const t = useTexts()
  const { api, namespace } = useConsole()
  const confirm = useConfirm()
  const pages = usePages<number>()
  const poll = usePoll(() => api.call('webhooks.dead', { name, after: pages.cursor, limit: 20 }), [pages.cursor])
  const retry = (ids?: number[]) => { confirm({ ...t.webhooks.retry(name, ids?.length ?? dead), run: () => api.call('webhooks.retry', { name, ids }) }) }
  const subjectOf = (letter: DeadInfo) => (
    <Lines second={<span lang="en">{letter.error}</span>}>
      {letter.namespace === namespace && letter.room ? <RoomLink room={letter.room} /> : <b>{`${letter.namespace}/${letter.room}`}</b>}
      <span class="soft">{dotted(letter.seq ? `#${letter.seq}` : '', letter.event)}</span>
    </Lines>
  )
  const columns: Column<DeadInfo>[] = [
    { title: t.webhooks.event, kind: 'main', cell: subjectOf },
    { title: t.webhooks.attempts, kind: 'figure', cell: letter => number(letter.tries, t) },
    { title: t.time, cell: letter => moment(letter.at, t) },
  ]
  return (
    <Card title={t.webhooks.deadOf(name)} tools={<Action label={t.webhooks.retryAll} onClick={() => { retry() }} />}>
      <Loaded poll={poll}>
        {page => (
          <>
            <Table
              rows={page.dead} columns={columns} keyOf={letter => letter.id}
              actions={letter => <Action label={t.webhooks.retry(name, 1).action} onClick={() => { retry([letter.id]) }} />}
            />
            <Pager pages={pages} page={page} />
          </>
        )}
      </Loaded>
    </Card>
  )
}
