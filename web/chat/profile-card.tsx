// The card of a user: picture, name, presence and actions.
import type { Chat, User } from '@madang/chat'
import { PersonAvatar } from '../ui/avatar'
import { useChanges } from '../ui/live'
import { useApp, useTexts, type AppState } from './context'
import { MenuItem } from '../ui/menu-item'
import { handleOf, usePresence } from './person'
import { useOffers } from './rights'

// showProfile opens the card beside the element that was pressed.
export function showProfile({ ui }: AppState, chat: Chat, user: User, anchor: Element): void {
  ui.overlay.showPopup(anchor, user.name, () => <ProfileCard chat={chat} user={user} />)
}

export function ProfileCard({ chat, user }: { chat: Chat; user: User }) {
  const { route, session } = useApp()
  const t = useTexts()
  const isGuest = session.isGuest.value
  const person = isGuest ? null : chat.user(user.id)
  const presence = usePresence(person)
  const isMe = user.id === chat.me.id
  const { canStartDirect } = useOffers(chat)
  const room = isGuest ? undefined : chat.direct(user.id)
  const direct = room && (canStartDirect || room.role) ? room.id : ''
  return (
    <div class="menu">
      <div class="card">
        <PersonAvatar user={user} online={person?.online ?? false} />
        <h2>{user.name}</h2>
        {[handleOf(user), presence].map(line => line && <p class="hint" key={line}>{line}</p>)}
      </div>
      {direct && route.canOpen(direct) && route.openRoom.value !== direct && (
        <MenuItem icon={isMe ? 'bookmark' : 'bubble'} label={isMe ? t.savedMessages : t.card.message} run={() => { route.go(direct) }} />
      )}
      {!isGuest && !isMe && <PersonChoices chat={chat} user={user} />}
    </div>
  )
}

// PersonChoices has the items of a menu that add a user to the contacts, or block them.
export function PersonChoices({ chat, user }: { chat: Chat; user: User }) {
  const { contacts, blocks } = chat
  useChanges(contacts)
  useChanges(blocks)
  const { ask } = useApp().ui.overlay
  const t = useTexts().card
  const { canRequestContacts } = useOffers(chat)
  if (blocks.items.some(({ id }) => id === user.id)) return <MenuItem icon="block" label={t.unblock} run={() => blocks.remove(user.id)} />

  const status = contacts.items.find(contact => contact.user.id === user.id)?.status
  const block = async () => {
    if (await ask(t.blockAsk(user.name), t.block)) await blocks.add(user.id)
  }
  return (
    <>
      {canRequestContacts && (status === 'mutual' || status === 'pending'
        ? <MenuItem icon="person" label={status === 'mutual' ? t.removeContact : t.cancelRequest} run={() => contacts.remove(user.id)} />
        : <MenuItem icon="addPerson" label={status ? t.acceptContact : t.addContact} run={() => contacts.add(user.id)} />)}
      <MenuItem icon="block" label={t.block} run={block} isDanger />
    </>
  )
}
