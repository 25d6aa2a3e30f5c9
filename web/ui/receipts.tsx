// Who has read a message: ticks, and in a Korean group the number of members who have not.
import type { Feed, Message } from '@madang/chat'
import { loadPart } from '@madang/chat/parts'
import { useTexts, useUi, type Ui } from './context'
import { Icon, type IconName } from './icons'
import type { Texts } from './texts'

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

export function showReaders({ overlay, texts }: Ui, anchor: Element, message: Message, view: Feed): void {
  void overlay.attempt(async () => {
    const { Readers } = await loadPart(() => import('./name-lists'), 'Readers')
    overlay.showPopup(anchor, texts.value.receipt.title, () => <Readers message={message} view={view} />)
  })
}

// GroupTicks has two ticks once a member has read the message, and colours them when all have. Large groups have no receipts.
export function GroupTicks({ message, view }: { message: Message; view: Feed }) {
  const t = useTexts()
  const ui = useUi()
  const { readBy, unreadBy } = message
  if (readBy.length + unreadBy.length === 0) return <Delivery message={message} />
  const label = unreadBy.length ? t.receipt.unreadBy(unreadBy.length) : t.receipt.read
  return (
    <button
      type="button" class={unreadBy.length ? 'delivery' : 'delivery is-read'} title={label} aria-haspopup="dialog" tabIndex={-1}
      onClick={event => { showReaders(ui, event.currentTarget, message, view) }}
    ><Icon name={readBy.length ? 'checks' : 'check'} /><span class="hidden">{label}</span></button>
  )
}

// UnreadCount is no tab stop, because the menu of the message opens the same list.
export function UnreadCount({ message, view }: { message: Message; view: Feed }) {
  const t = useTexts()
  const ui = useUi()
  const label = t.receipt.unreadBy(message.unreadBy.length)
  return (
    <button
      type="button" class="unread-count" title={label} aria-haspopup="dialog" tabIndex={-1}
      onClick={event => { showReaders(ui, event.currentTarget, message, view) }}
    ><span aria-hidden="true">{message.unreadBy.length}</span><span class="hidden">{label}</span></button>
  )
}
