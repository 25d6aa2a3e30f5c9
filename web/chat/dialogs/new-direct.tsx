// The dialog that opens a direct room.
import type { User } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useChanges } from '../../ui/live'
import { useApp, useTexts } from '../context'
import { PeoplePicker } from '../people-picker'
import { Sheet } from './parts'
import type { DialogProps } from './props'

export function NewDirect({ chat, title, close }: DialogProps) {
  useChanges(chat.rules)
  const t = useTexts().list
  const { route, ui: { overlay } } = useApp()
  const nobody = useSignal<readonly User[]>([])
  const needsContact = chat.rules.values.writeToStrangers === 'contacts' && !chat.rules.isAdmin
  const isContact = (user: User) => chat.contacts.items.some(contact => contact.user.id === user.id && contact.status === 'mutual')
  const open = async (user: User) => {
    const room = chat.direct(user.id)
    if (needsContact && !room.role && !isContact(user)) {
      if (!await overlay.ask(t.requestAsk(user.name), t.sendRequest)) return
      await chat.contacts.add(user.id)
    }
    close()
    if (!needsContact || room.role || isContact(user)) route.go(room.id)
    else overlay.toast(() => t.requestSent(user.name))
  }
  return (
    <Sheet title={title} close={close}>
      {needsContact && <p class="hint">{t.onlyContacts}</p>}
      <PeoplePicker chat={chat} label={t.to} chosen={nobody} pick={user => { void overlay.attempt(() => open(user)) }} />
    </Sheet>
  )
}
