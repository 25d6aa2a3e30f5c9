// The newest announcement of a room, below its header. It stays away on this browser once the user has dismissed it.
import type { Chat, Room } from '@madang/chat'
import { cut } from '@madang/chat/display'
import { useSignal } from '@preact/signals'
import { Icon, IconButton } from '../ui/icons'
import { useChanges } from '../ui/live'
import { useApp, useTexts } from './context'
import { plainLine } from './preview'

export function AnnouncementBar({ chat, room }: { chat: Chat; room: Room }) {
  useChanges(room)
  useChanges(room.timeline)
  const t = useTexts()
  const { route } = useApp()
  const key = `dismissed/${room.id}`
  const dismissed = useSignal(chat.local.get(key))
  const { announcement } = room
  const id = announcement && `${announcement.seq}/${announcement.at}` // a room that is created again repeats the seqs
  if (!announcement?.text || dismissed.value === id) return null

  const dismiss = () => {
    chat.local.set(key, id)
    dismissed.value = id
  }
  return (
    <div class="announcement-bar">
      <button type="button" onClick={() => { route.goToMessage(room.id, announcement.seq) }}>
        <Icon name="megaphone" />
        <span><b>{t.roomEvent.announcement}</b> {plainLine(cut(announcement.text, 300))}</span>
      </button>
      <IconButton icon="close" label={t.dismissAnnouncement} onClick={dismiss} />
    </div>
  )
}
