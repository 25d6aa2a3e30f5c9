// Events of a room as quiet lines between its messages, and announcements as notices.
import type { Message, RoomEvent, User } from '@madang/chat'
import { nameOf, textOf } from './content'
import { useTexts } from './context'
import { Formatted } from './formatted'
import { Icon } from './icons'
import type { Actions } from './row-props'
import type { Texts } from './texts'
import { durationOf, endOf, exactTime, timeOf } from './time'

const mostNames = 3

// sentenceOf describes an event, or a run of joins or invitations.
export function sentenceOf(run: readonly Message[], me: string, t: Texts): string {
  const [first] = run
  if (!first?.event) return ''
  const { event, from } = first
  const words = t.roomEvent
  const name = (user: User, isSubject: boolean) => user.id === me ? words.you(user.name, isSubject) : nameOf(user, t)
  const by = name(from, true)
  if (event.type === 'joined' || event.type === 'invited') {
    const isJoin = event.type === 'joined'
    const users = new Map(run.map(message => message.event?.user ?? message.from).map(user => [user.id, user]))
    const names = [...users.values()].map((user, i) => name(user, isJoin && i === 0))
    const named = names.length > mostNames ? names.slice(0, mostNames - 1) : names
    const people = words.people(named, names.length - named.length)
    return isJoin ? words.joined(people, names.length) : words.invited(by, people)
  }
  const sentence = describe(event, by, event.user ? name(event.user, false) : '', t)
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
    default: return words.other
  }
}

export function EventLine({ run, actions }: { run: readonly Message[]; actions: Actions }) {
  const t = useTexts()
  const [first] = run
  if (!first) return null
  const target = first.event?.target
  const sentence = sentenceOf(run, actions.me, t)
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
