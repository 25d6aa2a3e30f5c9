// The header of a conversation, with the changes that an operator can make to its ticket.
import type { ComponentChildren } from 'preact'
import { PersonAvatar } from '../../ui/avatar'
import { Icon, IconButton } from '../../ui/icons'
import { MenuItem } from '../../ui/menu-item'
import type { Ticket } from '../wire'
import { useApp, useDesk, useTexts } from './context'
import { isActive, type Desk } from './desk'

interface Props {
  id: string
  name: string
  seen: number | undefined // seq of the newest message in the page
  isSpam: boolean // at its last close
  isTyping: boolean
  children: ComponentChildren
}

type Change = Parameters<Desk['changeTicket']>[2]

// isAsShown returns a check that no other operator has changed a ticket. The job may have moved its head and times.
export function isAsShown(shown: Ticket | undefined): (ticket: Ticket | undefined) => boolean {
  return ticket => ticket?.status === shown?.status && ticket?.operator === shown?.operator
}

export function Header({ id, name, seen, isSpam, isTyping, children }: Props) {
  const { route, ui: { overlay } } = useApp()
  const desk = useDesk()
  const t = useTexts()
  const ticket = desk.tickets.value[id]
  const isOpen = isActive(ticket)

  const change = async (fields: Change) => {
    if (!await desk.changeTicket(id, isAsShown(ticket), fields)) overlay.toast(() => t.changedMeanwhile)
  }
  // The job reopens a conversation that has a message after the head, so the head must be what the operator has seen.
  const close = () => change({ status: 'closed', head: seen ?? ticket?.head })
  const markSpam = async () => { if (await overlay.ask(t.spamAsk, t.markSpam)) await change({ status: 'spam' }) }
  const erase = async () => {
    if (!await overlay.ask(t.eraseAsk, t.erase)) return
    await desk.erase(id)
    route.go('')
  }
  const showMore = (event: MouseEvent) => {
    overlay.showPopup(event.currentTarget as Element, t.moreActions, () => (
      <div class="menu">
        {isOpen && <MenuItem icon="block" label={t.markSpam} run={markSpam} />}
        <MenuItem icon="trash" label={t.erase} run={erase} isDanger />
      </div>
    ))
  }
  const showOperators = (event: MouseEvent) => {
    overlay.showPopup(event.currentTarget as Element, t.handOver, () => <Operators desk={desk} ticket={ticket} change={change} />)
  }

  const status = ticket?.status ?? (isSpam ? 'spam' : 'closed')
  const state = status !== 'open' ? t.status[status] : desk.isMine(ticket) ? t.status.mine : t.status.open(desk.nameOf(ticket?.operator))
  return (
    <div class="bar">
      <IconButton class="only-phone" icon="back" label={t.back} onClick={() => { route.go('') }} />
      <div class="bar-title">
        <h1>{name}</h1>
        <p class={`state state-${status}`}>{isTyping ? t.typing : state}</p>
      </div>
      {isOpen && (
        <>
          <button type="button" class="button" onClick={showOperators}><Icon name="people" /><span>{t.handOver}</span></button>
          <button type="button" class="button" aria-label={t.closeConversation} onClick={() => { void overlay.attempt(close) }}>
            <Icon name="check" /><span>{t.closeShort}</span>
          </button>
        </>
      )}
      {children}
      <IconButton icon="more" label={t.moreActions} onClick={showMore} />
    </div>
  )
}

// Operators offers only those on duty, because the job returns the conversations of all others to the queue.
function Operators({ desk, ticket, change }: { desk: Desk; ticket: Ticket | undefined; change: (fields: Change) => Promise<void> }) {
  const { ui: { overlay } } = useApp()
  const t = useTexts()
  const others = desk.members.value.filter(({ id }) => id !== desk.me && id !== ticket?.operator && desk.isOnDuty(id))
  const give = (operator: string) => {
    overlay.closePopup()
    void overlay.attempt(() => change({ status: 'open', operator }))
  }
  return (
    <div class="menu">
      {others.map(user => <button type="button" key={user.id} onClick={() => { give(user.id) }}><PersonAvatar user={user} small />{user.name}</button>)}
      {others.length === 0 && <p class="hint">{t.nobodyElse}</p>}
      {ticket?.status !== 'waiting' && <MenuItem icon="clock" label={t.toQueue} run={() => change({ status: 'waiting', operator: undefined })} />}
    </div>
  )
}
