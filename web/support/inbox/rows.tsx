// The rows of the lists: tickets, closed conversations, and the results of a search.
import { cut, isDeletedUser } from '@madang/chat/display'
import { useSignal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Avatar } from '../../ui/avatar'
import { useValue } from '../../ui/live'
import { explain } from '../../ui/texts'
import { shortTime } from '../../ui/time'
import { deskRoom, jobUser, roomOf, type Ticket } from '../wire'
import { useApp, useDesk, useTexts } from './context'
import { conversationOf, fieldsOf, isActive, isVisitor, textIn } from './desk'
import { useIsOnline, usePages, usePreviews, useRevision, type Pages } from './loading'
import { codeIn, codeOf, lineOf, signedName, visitorName } from './visitor'

const rowsPerPage = 50
const closedSearched = 1000 // newest records in which a code is found; the largest page of history

interface RowProps { id: string; name: unknown; text: string; time: string; tag?: string; seq?: number; isUrgent?: boolean }

function Row({ id, name, text, time, tag, seq, isUrgent }: RowProps) {
  const { route } = useApp()
  const { chat } = useDesk()
  const t = useTexts()
  const room = roomOf(id)
  const unread = useValue(chat.room(room), found => found?.unread) ?? 0
  const title = visitorName(id, name, t)
  return (
    <li>
      <a class="ticket" href={route.linkTo(room) + (seq ? `/${seq}` : '')} aria-current={!seq && route.openRoom.value === room ? 'true' : undefined}>
        <Avatar id={id} name={title === name ? title : id} />
        <b>{title}</b>
        <span class={isUrgent ? 'ticket-time is-urgent' : 'ticket-time'}>{time}</span>
        <span class="ticket-text" dir="auto">{cut(text, 200)}</span>
        {unread > 0 && !seq ? <span class="count" role="img" aria-label={t.manyNew(unread)}>{unread}</span> : tag && <span class="tag">{tag}</span>}
      </a>
    </li>
  )
}

// useMinute returns the time, and renders the component again several times a minute.
function useMinute(): number {
  const { chat } = useDesk()
  const ticks = useSignal(0)
  useEffect(() => {
    const timer = setInterval(() => { ticks.value++ }, 15_000)
    return () => { clearInterval(timer) }
  }, [])
  return Math.max(ticks.value, chat.now())
}

export function TicketRows({ tickets, none }: { tickets: [string, Ticket][]; none: string }) {
  const desk = useDesk()
  const t = useTexts()
  const now = useMinute()
  const limit = useSignal(rowsPerPage)
  const shown = tickets.slice(0, limit.value)
  const previews = usePreviews(shown.map(([id, { head }]) => [id, head]))
  if (tickets.length === 0) return <p class="nothing">{none}</p>
  return (
    <>
      <ul>
        {shown.map(([id, ticket]) => {
          const { status, operator, asked, queued } = ticket
          const preview = previews.get(id)
          const since = status === 'waiting' ? queued : asked
          const minutes = typeof since === 'number' ? Math.max(0, Math.floor((now - since) / 60_000)) : undefined
          const time = minutes === undefined ? preview?.at ? shortTime(preview.at, t) : '' : t.waited(minutes)
          const tag = status === 'bot' ? t.bot : status === 'open' && !desk.isMine(ticket) ? desk.nameOf(operator) : ''
          return <Row key={id} id={id} name={signedName(ticket)} text={preview?.text(t) ?? ''} time={time} tag={tag} isUrgent={(minutes ?? 0) >= 3} />
        })}
      </ul>
      {tickets.length > shown.length && <button type="button" class="link more" onClick={() => { limit.value += rowsPerPage }}>{t.more}</button>}
    </>
  )
}

export function ClosedRows() {
  const desk = useDesk()
  const t = useTexts()
  const newest = desk.messages.value.findLast(({ type }) => type === 'closed')?.seq
  const pages = usePages('history', { room: deskRoom, type: 'closed', limit: rowsPerPage }, 'before', String(newest))
  const records = pages.entries.filter(({ from }) => from.user === jobUser).sort((a, b) => a.seq - b.seq)
  const latest = [...new Map(records.map(record => [textIn(record.data, 'conversation'), record]))].sort(([, a], [, b]) => b.seq - a.seq)
  const closed = latest.filter(([id, { seq }]) => id && !isActive(desk.tickets.value[id]) && seq > (desk.erased.value.get(id) ?? 0))
  const previews = usePreviews(closed.map(([id, { data }]) => [id, Number(fieldsOf(data)['head'])]))
  const rows = closed.filter(([id]) => !previews.get(id)?.isGone).map(([id, { data, ts }]) => {
    const preview = previews.get(id)
    const operator = textIn(data, 'operator')
    const tag = textIn(data, 'status') === 'spam' ? t.spam : isDeletedUser({ id: operator }) ? t.deletedUser : desk.nameOf(operator)
    return <Row key={id} id={id} name={preview?.name} text={preview?.text(t) ?? ''} time={shortTime(ts, t)} tag={tag} />
  })
  return <Paged pages={pages} rows={rows} none={t.none.closed} />
}

export function FoundRows({ query }: { query: string }) {
  const code = codeIn(query, useTexts())
  return code ? <CodeRows query={query} code={code} /> : <TextRows query={query} />
}

// CodeRows puts the visitors with a code before the messages. The node's search knows no codes, so it reads the records.
function CodeRows({ query, code }: { query: string; code: string }) {
  const tickets = useDesk().tickets.value
  const t = useTexts()
  const { entries, status } = usePages('history', { room: deskRoom, type: 'closed', limit: closedSearched }, 'before', '', 250)
  const heads = new Map([
    ...entries.filter(({ from }) => from.user === jobUser).map(({ data }) => [textIn(data, 'conversation'), Number(fieldsOf(data)['head'])] as const),
    ...Object.entries(tickets).map(([id, { head }]) => [id, head] as const),
  ].filter(([id]) => codeOf(id) === code))
  const previews = usePreviews([...heads])
  const rows = [...heads.keys()].filter(id => !previews.get(id)?.isGone).map(id => {
    const preview = previews.get(id)
    return <Row key={id} id={id} name={signedName(tickets[id]) ?? preview?.name} text={preview?.text(t) ?? ''} time={preview?.at ? shortTime(preview.at, t) : ''} />
  })
  return <TextRows query={query} first={rows} isLoading={status === 'loading'} />
}

function TextRows({ query, first = [], isLoading }: { query: string; first?: ComponentChildren[]; isLoading?: boolean }) {
  const desk = useDesk()
  const t = useTexts()
  const [version, setVersion] = useState(0)
  const pages = usePages('search', { q: query, desk: true }, 'cursor', String(version), 250)
  const entries = pages.entries.filter(({ room }) => conversationOf(room))
  const revision = useRevision(entries.map(({ room, seq }) => [conversationOf(room), seq]))
  useEffect(() => { setVersion(revision) }, [revision])
  const rows = entries.map(entry => {
    const { room, seq, from, data, ts } = entry
    const id = conversationOf(room)
    const name = isVisitor(from.user) ? from.name : signedName(desk.tickets.value[id])
    const text = textIn(data, 'text') || textIn(data, 'email') || (typeof data === 'string' ? data : lineOf(entry, t) ?? '')
    const start = Math.max(0, text.toLowerCase().indexOf(query.toLowerCase().split(' ')[0] ?? '') - 20)
    const tag = isVisitor(from.user) ? '' : from.name ?? from.user
    return <Row key={`${room}/${seq}`} id={id} seq={seq} name={name} text={start ? `…${text.slice(start)}` : text} time={shortTime(ts, t)} tag={tag} />
  })
  return <Paged pages={isLoading ? { ...pages, status: 'loading' } : pages} rows={[...first, ...rows]} none={t.nothingFound(query)} />
}

function Paged({ pages: { status, problem, more }, rows, none }: { pages: Pages; rows: ComponentChildren[]; none: string }) {
  const t = useTexts()
  const waiting = useIsOnline() ? t.loadingPart : t.problem.offline
  return (
    <>
      {rows.length > 0 && <ul>{rows}</ul>}
      {status === 'failed' && <p class="problem" role="alert">{explain(problem, t)}</p>}
      {rows.length === 0 && status !== 'failed' && !more && <p class="nothing" role="status">{status === 'loading' ? waiting : none}</p>}
      {more && <button type="button" class="link more" onClick={more}>{t.more}</button>}
    </>
  )
}
