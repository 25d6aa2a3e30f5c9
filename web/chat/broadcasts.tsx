// The row for messages that admins have sent to all users.
import type { Chat } from '@madang/chat'
import { cut } from '@madang/chat/display'
import { useSignal } from '@preact/signals'
import { Icon } from '../ui/icons'
import { useChanges } from '../ui/live'
import { shortTime } from '../ui/time'
import { useTexts } from './context'
import { useDialogs } from './dialog'
import { plainLine, textOfBroadcast } from './preview'
import { Badge } from './room-row'

const seenKey = 'broadcast-seen'

export function BroadcastRow({ chat }: { chat: Chat }) {
  useChanges(chat.broadcasts)
  const t = useTexts()
  const show = useDialogs(chat)
  const seen = useSignal(Number(chat.local.get(seenKey)) || 0)
  const all = chat.broadcasts.items.filter(textOfBroadcast)
  const [newest] = all
  if (!newest) return null
  const unread = all.filter(({ seq }) => seq > seen.value).length
  const open = () => {
    seen.value = newest.seq
    chat.local.set(seenKey, newest.seq)
    void show('Broadcasts', t.list.broadcasts)
  }
  return (
    <button type="button" class="room-row" onClick={open}>
      <span class="avatar avatar-icon" aria-hidden="true"><Icon name="megaphone" /></span>
      <span class="room-row-title">
        <span class="room-row-name">{t.list.broadcasts}</span>
        <span class="room-row-time">{shortTime(newest.at, t)}</span>
      </span>
      <span class="room-row-line">
        <span class="room-row-last">{plainLine(cut(textOfBroadcast(newest), 300))}</span>
        {unread > 0 && <Badge label={t.unread(unread)}>{unread}</Badge>}
      </span>
    </button>
  )
}
