// Events of a room as quiet lines between its messages, and announcements as notices.
import type { Message, RoomEvent, User } from '@madang/chat'
import { isService } from '@madang/chat/display'
import { nameOf, textOf } from './content'
import { useTexts } from './context'
import { Formatted } from './formatted'
import { Icon } from './icons'
import { useValue } from './live'
import type { Actions } from './row-props'
import type { Texts } from './texts'
import { durationOf, endOf, exactTime, timeOf } from './time'

const mostNames = 3

// sentenceOf describes an event, or a run of joins or invitations. In a managed room it does not name the backend.
export function sentenceOf(run: readonly Message[], me: string, t: Texts, isManaged: boolean): string {
  const [first] = run
  if (!first?.event) return ''
  const { event, from } = first
  const words = t.roomEvent
  const name = (user: User, isSubject: boolean) => user.id === me ? words.you(user.name, isSubject) : nameOf(user, t)
  const by = name(from, true)
  const isBackend = isManaged && isService(from)
  if (event.type === 'joined' || event.type === 'invited') {
    const isJoin = event.type === 'joined' || isBackend
    const users = new Map(run.map(message => message.event?.user ?? message.from).map(user => [user.id, user]))
    const names = [...users.values()].map((user, i) => name(user, isJoin && i === 0))
    const named = names.length > mostNames ? names.slice(0, mostNames - 1) : names
    const people = words.people(named, names.length - named.length)
    return isJoin ? words.joined(people, names.length) : words.invited(by, people)
  }
  const user = event.user ? name(event.user, isBackend) : ''
  const sentence = isBackend ? describeOutcome(event, user, t) : describe(event, by, user, t)
  return event.reason ? words.withReason(sentence, event.reason) : sentence
}

function describe(event: RoomEvent, by: string, user: string, t: Texts): string {
  const words = t.roomEvent
  const end = event.until === undefined ? '' : endOf(event.until, t)
  switch (event.type) {
    case 'left': return words.left(by)
    case 'removed': return words.removed(by, user)
    case 'banned': return words.banned(by, user, end)
    case 'unbanned': return words.unbanned(by, user)
    case 'muted': return words.muted(by, user, end)
    case 'unmuted': return words.unmuted(by, user)
    case 'role': return words.role(by, user, event.role ?? '')
    case 'frozen': return words.frozen(by)
    case 'unfrozen': return words.unfrozen(by)
    case 'slow': return event.seconds ? words.slow(by, durationOf(event.seconds, t)) : words.slowEnded(by)
    case 'pinned': return words.pinned(by)
    case 'unpinned': return words.unpinned(by)
    case 'restored': return words.restored
    default: return describeOutcome(event, user, t)
  }
}

function describeOutcome({ type, until }: RoomEvent, user: string, t: Texts): string {
  const words = t.backendEvent
  const end = until === undefined ? '' : endOf(until, t)
  switch (type) {
    case 'removed': return t.roomEvent.left(user)
    case 'banned': return words.banned(user, end)
    case 'unbanned': return words.unbanned(user)
    case 'muted': return words.muted(user, end)
    case 'unmuted': return words.unmuted(user)
    case 'role': return words.role(user)
    case 'frozen': return words.frozen
    case 'unfrozen': return words.unfrozen
    case 'slow': return words.slow
    case 'min_level': return words.min_level
    case 'no_repeats': return words.no_repeats
    case 'cleared': return words.cleared
    case 'pinned': return words.pinned
    case 'unpinned': return words.unpinned
    case 'restored': return t.roomEvent.restored
    default: return t.roomEvent.other
  }
}

export function EventLine({ run, actions }: { run: readonly Message[]; actions: Actions }) {
  const t = useTexts()
  const isManaged = useValue(actions.room, () => actions.room.managed)
  const [first] = run
  if (!first) return null
  const target = first.event?.target
  const sentence = sentenceOf(run, actions.me, t, isManaged)
  return (
    <p class="event" title={exactTime(first.at, t)}>
      {target === undefined ? sentence : <button type="button" onClick={() => { actions.jump(target) }}>{sentence}</button>}
    </p>
  )
}

export function Announcement({ message }: { message: Message }) {
  const t = useTexts()
  return (
    <div class="announced">
      <Icon name="megaphone" />
      <div>
        <p>
          <b>{t.roomEvent.announcement}</b>
          <span title={exactTime(message.at, t)}>{nameOf(message.from, t)} · {timeOf(message.at, t)}</span>
        </p>
        <Formatted text={textOf(message, t)} />
      </div>
    </div>
  )
}
