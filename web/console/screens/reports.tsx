// Reported messages, with the conversation around them and the actions that resolve them.
import type { Message } from '@madang/chat/api'
import { useSignal } from '@preact/signals'
import type { Result } from '../api'
import { useConsole, useTexts } from '../context'
import { dotted, moment } from '../format'
import { Action, Badge, Empty, Head, Loaded } from '../parts/card'
import { useConfirm, type Answers, type Question } from '../parts/confirm'
import { Pager, Tabs, usePages } from '../parts/controls'
import { RoomLink, UserLink } from '../parts/names'
import { oneOf, type Route } from '../route'
import { wordsFor } from '../texts'
import { usePoll } from '../use-poll'
import { useModeration } from './moderation'
import { MessageRow } from './room-messages'

type Page = Result<'reports.list'>
type Report = Page['reports'][number]

const statuses = ['open', 'resolved'] as const

export function Reports({ route }: { route: Route }) {
  const t = useTexts()
  const status = oneOf(statuses, route.query['status'])
  return (
    <>
      <Head title={t.screens.reports} about={t.reports.about} />
      <div class="toolbar"><Tabs route={route} name="status" label={t.screens.reports} choices={statuses} chosen={status} titles={t.reports.statuses} /></div>
      <List key={status} status={status} />
    </>
  )
}

function List({ status }: { status: typeof statuses[number] }) {
  const t = useTexts()
  const { api } = useConsole()
  const pages = usePages<NonNullable<Page['next']>>()
  const poll = usePoll(() => api.call('reports.list', { status, after: pages.cursor, limit: 20 }), [pages.cursor])
  const held = usePoll(() => api.call('holds.list', { limit: 1000 }), []).data.value?.rooms ?? []
  return (
    <Loaded poll={poll}>
      {page => (
        <div class="stack">
          {page.reports.length === 0 && <div class="card"><Empty icon="check" title={t.reports.none[status]} hint={t.reports.hint} /></div>}
          {page.reports.map(report => <ReportCard key={`${report.room}/${report.seq}`} report={report} isOnHold={held.includes(report.room)} />)}
          <Pager pages={pages} page={page} />
        </div>
      )}
    </Loaded>
  )
}

function ReportCard({ report, isOnHold }: { report: Report; isOnHold: boolean }) {
  const t = useTexts()
  const showsContext = useSignal(false)
  const { room, seq, resolution } = report
  const message = report.message as Message | undefined
  return (
    <article class="card report" aria-label={`${room} #${seq}`}>
      <div class="card-head">
        <p class="first-line">
          <RoomLink room={room} />
          {Object.entries(report.reasons).map(([reason, count]) => (
            <Badge key={reason} tone={resolution ? 'plain' : 'bad'}>{dotted(wordsFor(t.reports.reasons, reason), count > 1 && String(count))}</Badge>
          ))}
        </p>
        <span class="hint">{dotted(t.reports.count(report.count), moment(report.last_at, t))}</span>
      </div>
      {message ? <ul class="rows"><MessageRow message={message} /></ul> : <p class="soft inset">{report.omitted ? t.reports.omitted : t.reports.noCopy}</p>}
      {(report.later as Message[] | undefined)?.map((version, index) => (
        <div key={index} class="version">
          <p class="hint">{t.reports.later}</p>
          <ul class="rows"><MessageRow message={version} /></ul>
        </div>
      ))}
      <Reporters report={report} />
      {showsContext.value && <Context room={room} seq={seq} />}
      <div class="card-foot">
        <button type="button" class="link" aria-expanded={showsContext.value} onClick={() => { showsContext.value = !showsContext.value }}>
          {showsContext.value ? t.reports.hideContext : t.reports.showContext}
        </button>
        {resolution && <Resolution resolution={resolution} />}
        <Actions report={report} isOnHold={isOnHold} />
      </div>
    </article>
  )
}

function Reporters({ report: { reporters } }: { report: Report }) {
  const t = useTexts()
  return (
    <ul class="reporters" aria-label={t.reports.reporters}>
      {reporters.map((reporter, index) => (
        <li key={index} class="first-line">
          <UserLink user={reporter.user} />
          <span class="soft">{t.reports.reportedAs(wordsFor(t.reports.reasons, reporter.reason))}</span>
          {reporter.text && <q dir="auto">{reporter.text}</q>}
        </li>
      ))}
    </ul>
  )
}

// Context loads on request, because the node logs each read of a private room.
function Context({ room, seq }: { room: string; seq: number }) {
  const t = useTexts()
  const { api } = useConsole()
  const poll = usePoll(() => api.call('history', { room, view: 'chat', around: seq, limit: 7 }), [])
  return (
    <div class="context">
      <p class="hint">{t.reports.context}</p>
      <Loaded poll={poll}>
        {page => <ul class="rows">{page.messages.map(message => <MessageRow key={message.seq} message={message} isMarked={message.seq === seq} />)}</ul>}
      </Loaded>
    </div>
  )
}

function Resolution({ resolution: { action, by, at, note } }: { resolution: NonNullable<Report['resolution']> }) {
  const t = useTexts()
  return (
    <p class="first-line">
      <Badge tone="good">{wordsFor(t.reports.outcomes, action)}</Badge>
      {note && <q dir="auto">{note}</q>}
      <span class="hint">{dotted(by, moment(at, t))}</span>
    </p>
  )
}

function Actions({ report: { room, seq, from, resolution }, isOnHold }: { report: Report; isOnHold: boolean }) {
  const t = useTexts()
  const { api } = useConsole()
  const confirm = useConfirm()
  const moderation = useModeration(room)
  const resolve = (action: keyof typeof t.reports.outcomes, { reason }: Answers) => api.call('reports.resolve', { room, seq, action, note: reason })

  // The action comes first, so that a report stays open if it is refused. Repeating an action changes nothing.
  const resolving = (action: 'delete' | 'mute' | 'ban', question: Question): Question => ({
    ...question,
    run: async answers => {
      await question.run(answers)
      await resolve(action, answers)
    },
  })
  const questions: Question[] = [{ ...t.reports.dismiss, hasReason: true, run: answers => resolve('dismiss', answers) }]
  if (!isOnHold) questions.push(resolving('delete', moderation.deleteMessage(seq)))
  if (from && from !== 'deleted~') questions.push(resolving('mute', moderation.restrict('mute', from)), resolving('ban', moderation.restrict('ban', from)))
  if (resolution) return ['mute', 'ban'].includes(resolution.action) && <LaterDeletion room={room} seq={seq} isOnHold={isOnHold} />
  return (
    <div class="actions">
      {questions.map(question => <Action key={question.action} label={question.action} isDangerous={question.isDangerous ?? false} onClick={() => { confirm(question) }} />)}
    </div>
  )
}

// LaterDeletion offers to delete a message that a mute or a ban has left in the room. It looks for the deletion in the audit log,
// because the node logs each read of a private room's messages.
function LaterDeletion({ room, seq, isOnHold }: { room: string; seq: number; isOnHold: boolean }) {
  const t = useTexts()
  const { api } = useConsole()
  const confirm = useConfirm()
  const question = useModeration(room).deleteMessage(seq)
  const isDeleted = usePoll<boolean>(async wasDeleted => {
    if (wasDeleted) return true
    const { acts } = await api.call('mod.audit', { room, limit: 200 })
    return acts.some(({ act, target }) => act === 'delete' && target === seq)
  }, []).data.value
  if (isDeleted) return <Badge tone="good">{t.reports.outcomes.delete}</Badge>
  return isDeleted === false && !isOnHold && <div class="actions"><Action label={question.action} isDangerous onClick={() => { confirm(question) }} /></div>
}
