// The dialog with the user's contacts and the requests that wait.
import type { Chat, Contact, User } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useChanges } from '../../ui/live'
import { useApp } from '../context'
import { Action, PersonRow } from '../entry'
import { isEmpty, LoadState } from '../loading'
import { PeoplePicker } from '../people-picker'
import { usePresence } from '../person'
import { Sheet } from './parts'
import type { DialogProps } from './props'
import { useAccountTexts } from './texts'

export function Contacts({ chat, title, close }: DialogProps) {
  const { contacts } = chat
  useChanges(contacts)
  const t = useAccountTexts()
  const { showDialog } = useApp().ui.overlay
  const sorted = contacts.items.toSorted((a, b) => a.user.name.localeCompare(b.user.name, t.code))
  const add = () => showDialog(t.account.addContact, closeAdd => <AddContact chat={chat} title={t.account.addContact} close={closeAdd} />)
  return (
    <Sheet title={title} close={close}>
      <Action label={t.account.addContact} isMain run={add} />
      <ul>{sorted.map(contact => <ContactRow key={contact.user.id} chat={chat} contact={contact} close={close} />)}</ul>
      <LoadState resource={contacts} />
      {isEmpty(contacts) && <p class="hint">{t.account.noContacts}</p>}
    </Sheet>
  )
}

function ContactRow({ chat, contact: { user, status }, close }: { chat: Chat; contact: Contact; close: () => void }) {
  const t = useAccountTexts()
  const { route } = useApp()
  const presence = usePresence(status === 'mutual' ? chat.user(user.id) : null)
  const direct = chat.direct(user.id).id
  const write = () => {
    close()
    route.go(direct)
  }
  const note = { mutual: presence || undefined, pending: t.account.isPending, requested: t.account.isRequested }[status]
  const removal = { mutual: t.account.removeContact, pending: t.cancel, requested: t.list.decline }[status]
  return (
    <PersonRow user={user} note={note}>
      {status === 'mutual' && route.canOpen(direct) && <Action label={t.list.write} run={write} />}
      {status === 'requested' && <Action label={t.list.accept} isMain run={() => chat.contacts.add(user.id)} />}
      <Action label={removal} run={() => chat.contacts.remove(user.id)} />
    </PersonRow>
  )
}

function AddContact({ chat, title, close }: DialogProps) {
  const t = useAccountTexts()
  const { attempt } = useApp().ui.overlay
  const nobody = useSignal<readonly User[]>([])
  const add = async (user: User) => {
    await chat.contacts.add(user.id)
    close()
  }
  return (
    <Sheet title={title} close={close}>
      <PeoplePicker
        chat={chat} label={t.account.sendRequestTo} chosen={nobody} except={chat.contacts.items.map(({ user }) => user.id)}
        pick={user => { void attempt(() => add(user)) }}
      />
    </Sheet>
  )
}
