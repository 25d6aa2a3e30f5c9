// The events of a user in words, newest first.
import type { Result } from '../api'
import { useTexts } from '../context'
import { dotted, moment } from '../format'
import { Card, Empty, Loaded, Silent, type Tone } from '../parts/card'
import { Tabs } from '../parts/controls'
import { RoomLink } from '../parts/names'
import type { Poll } from '../poll'
import { oneOf, type Route } from '../route'
import { wordsFor, type Texts } from '../texts'

type Answer = Result<'user.events'>
type UserEvent = Answer['events'][number]

const filters = ['all', 'refusals'] as const

const isRefusal = (event: UserEvent) => event.event.endsWith('.refused')

export function Events({ route, poll }: { route: Route; poll: Poll<Answer> }) {
  const t = useTexts()
  const filter = oneOf(filters, route.query['events'])
  const tabs = <Tabs route={route} name="events" label={t.events.title} choices={filters} chosen={filter} titles={t.events.filters} />
  return (
    <Card title={t.events.title} tools={tabs}>
      <Loaded poll={poll}>
        {({ events, silent }) => {
          const shown = filter === 'all' ? events : events.filter(isRefusal)
          return (
            <>
              <Silent nodes={silent} />
              {shown.length === 0
                ? <Empty icon="clock" title={t.events.none} hint={t.events.inMemory} />
                : <ul class="events" tabIndex={0} aria-label={t.events.title}>{shown.map((event, index) => <EventRow key={index} event={event} />)}</ul>}
            </>
          )
        }}
      </Loaded>
    </Card>
  )
}

function EventRow({ event }: { event: UserEvent }) {
  const t = useTexts()
  const { count } = event
  const why = reasonOf(event, t)
  return (
    <li>
      <time class="hint" dateTime={new Date(event.at).toISOString()}>{moment(event.at, t)}</time>
      <i class={`dot ${toneOf(event)}`} />
      <div>
        <p class="first-line">
          <b>{titleOf(event, t)}</b>
          {event.room ? <RoomLink room={event.room} /> : event.topic && <code>{event.topic}</code>}
          {count > 1 && <span class="hint">{t.events.repeated(count, moment(event.last_at, t))}</span>}
        </p>
        {why && <p class="first-line"><span>{why}</span>{event.code && <code>{event.code}</code>}{event.limit && <code>{event.limit}</code>}</p>}
        {event.detail && needsDetail(event.code) && <p class="hint" lang="en">{event.detail}</p>}
        <p class="hint">{dotted(event.device, event.addr, event.node)}</p>
      </div>
    </li>
  )
}

// needsDetail reports whether a code has several causes, which only the node's own sentence names.
export const needsDetail = (code = ''): boolean => ['forbidden', 'limit', 'not_found', 'unauthenticated', 'too_large', 'bad_payload'].includes(code)

function titleOf({ event, op = '' }: UserEvent, t: Texts): string {
  if (event !== 'request.refused') return wordsFor(t.events.names, event)
  if (op === 'publish' || op === 'message.post') return t.events.writeRefused
  return op === 'subscribe' ? t.events.subscriptionRefused : t.events.callRefused(op)
}

function reasonOf(event: UserEvent, t: Texts): string {
  if (event.code) return wordsFor(t.codes, event.code)
  if (event.reason) return wordsFor(t.events.reasons, event.reason)
  if (event.event === 'client.throttled') return t.codes.rate_limited
  return event.event === 'client.slow' ? t.events.behind(event.lag ?? 0) : ''
}

function toneOf(event: UserEvent): Tone {
  if (isRefusal(event) || event.reason === 'flood' || event.reason === 'stalled') return 'bad'
  if (event.event === 'client.throttled' || event.event === 'client.slow') return 'warn'
  return event.event === 'client.disconnected' ? 'plain' : 'good'
}
