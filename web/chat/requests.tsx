// Invitations and contact requests that wait for the user's answer. They stand above the rooms.
import type { Chat } from '@madang/chat'
import { Avatar } from '../ui/avatar'
import { useChanges } from '../ui/live'
import { useApp, useTexts } from './context'
import { Action, Entry, PersonRow } from './entry'

export function Invitations({ chat }: { chat: Chat }) {
  const { invitations } = chat
  useChanges(invitations)
  const t = useTexts()
  const { route } = useApp()
  const accept = async (room: string) => {
    await invitations.accept(room)
    route.go(room)
  }
  if (!invitations.items.length) return null
  return (
    <section class="requests" aria-label={t.list.invitations}>
      <h2>{t.list.invitations}</h2>
      <ul>
        {invitations.items.map(({ room, name, by }) => (
          <Entry key={room} picture={<Avatar id={room} name={name} room small />} title={name} note={t.list.invitedBy(by.name)}>
            <Action label={t.list.accept} isMain run={() => accept(room)} />
            <Action label={t.list.decline} run={() => invitations.decline(room)} />
          </Entry>
        ))}
      </ul>
    </section>
  )
}

export function ContactRequests({ chat }: { chat: Chat }) {
  const { contacts } = chat
  useChanges(contacts)
  const t = useTexts()
  const requests = contacts.items.filter(({ status }) => status === 'requested')
  if (!requests.length) return null
  return (
    <section class="requests" aria-label={t.list.contactRequests}>
      <h2>{t.list.contactRequests}</h2>
      <ul>
        {requests.map(({ user }) => (
          <PersonRow key={user.id} user={user}>
            <Action label={t.list.accept} isMain run={() => contacts.add(user.id)} />
            <Action label={t.list.decline} run={() => contacts.remove(user.id)} />
          </PersonRow>
        ))}
      </ul>
    </section>
  )
}
