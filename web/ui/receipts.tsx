// Who has read a message: ticks in a direct room, and in a group the number of members who have not.
import type { Feed, Message, User } from '@madang/chat'
import { useOverlay, useTexts } from './context'
import { Icon, type IconName } from './icons'
import { useChanges } from './live'
import type { Texts } from './texts'
import { PersonItem } from './writer'

function stepOf({ status, readBy, deliveredTo }: Message, t: Texts): [icon: IconName, label: string, kind: string] {
  if (status === 'waiting') return ['clock', t.waiting, '']
  if (status === 'refused') return ['alert', t.refused, 'is-refused']
  if (readBy.length) return ['checks', t.receipt.read, 'is-read']
  return deliveredTo.length ? ['checks', t.delivered, ''] : ['check', t.sent, '']
}

// Delivery shows how far a message of the user has come.
export function Delivery({ message }: { message: Message }) {
  const [icon, label, kind] = stepOf(message, useTexts())
  return <span class={`delivery ${kind}`} title={label}><Icon name={icon} /><span class="hidden">{label}</span></span>
}

// UnreadCount is no tab stop, because the menu of the message opens the same list.
export function UnreadCount({ message, view }: { message: Message; view: Feed }) {
  const t = useTexts()
  const { showPopup } = useOverlay()
  const label = t.receipt.unreadBy(message.unreadBy.length)
  return (
    <button
      type="button" class="unread-count" title={label} aria-haspopup="dialog" tabIndex={-1}
      onClick={event => { showPopup(event.currentTarget, t.receipt.title, () => <Readers message={message} view={view} />) }}
    ><span aria-hidden="true">{message.unreadBy.length}</span><span class="hidden">{label}</span></button>
  )
}

// Readers lists the members who have read a message and those who have not. It follows new receipts.
export function Readers({ message, view }: { message: Message; view: Feed }) {
  useChanges(view)
  const t = useTexts()
  const { readBy, unreadBy } = view.messages.find(({ key }) => key === message.key) ?? message
  return (
    <div class="name-list" tabIndex={0} role="group" aria-label={t.receipt.title}>
      <Group title={t.receipt.unread} users={unreadBy} />
      <Group title={t.receipt.read} users={readBy} />
    </div>
  )
}

function Group({ title, users }: { title: string; users: readonly User[] }) {
  if (!users.length) return null
  return (
    <>
      <h2>{title} <span>{users.length}</span></h2>
      <ul aria-label={title}>{users.map(user => <PersonItem key={user.id} user={user} />)}</ul>
    </>
  )
}
