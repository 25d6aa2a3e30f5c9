// The button "+" above the list of rooms.
import type { Chat } from '@madang/chat'
import { IconButton } from '../ui/icons'
import { useApp, useTexts } from './context'
import { useDialogs } from './dialog'
import { MenuItem } from '../ui/menu-item'
import { useOffers } from './rights'

export function NewButton({ chat }: { chat: Chat }) {
  const t = useTexts()
  const { showPopup } = useApp().ui.overlay
  if (!useOffers(chat).canStartDirect) return null
  const open = (event: MouseEvent) => {
    chat.rules.reload().catch(() => undefined) // rules have no topic; without an answer the last ones apply
    showPopup(event.currentTarget as Element, t.list.newChat, () => <NewMenu chat={chat} />)
  }
  return <IconButton icon="plus" label={t.list.newChat} onClick={open} />
}

function NewMenu({ chat }: { chat: Chat }) {
  const t = useTexts()
  const { route } = useApp()
  const show = useDialogs(chat)
  const mayCreate = useOffers(chat).canCreateRooms
    return (
    <div class="menu">
      <MenuItem icon="bubble" label={t.list.newDirect} run={() => show('NewDirect', t.list.newDirect)} />
      {mayCreate && <MenuItem icon="people" label={t.list.newGroup} run={() => show('NewGroup', t.list.newGroup)} />}
      <MenuItem icon="bookmark" label={t.savedMessages} run={() => { route.go(chat.direct(chat.me.id).id) }} />
      <MenuItem icon="globe" label={t.findRooms} run={() => show('Browse', t.findRooms)} />
    </div>
  )
}
