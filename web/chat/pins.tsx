// The pinned messages below the header of a room, one at a time.
import type { Chat, Room } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useEarlier } from '../ui/earlier'
import { Icon } from '../ui/icons'
import { useChanges } from '../ui/live'
import { useTexts } from './context'

export function Pins({ chat, room, jump }: { chat: Chat; room: Room; jump: (seq: number) => void }) {
  useChanges(room)
  useChanges(room.timeline)
  const t = useTexts()
  const turn = useSignal(0)
    const pins = room.pinned.filter(seq => seq >= (room.visibleFrom ?? 0)) // newest first
  const index = turn.value % pins.length
  const seq = pins[index]
  const text = useEarlier(chat, room.id, seq, room.timeline.messages.find(m => m.seq === seq))?.text
  if (seq === undefined) return null
return (
    <button type="button" class="pins" onClick={() => { jump(seq); turn.value++ }}>
      <Icon name="pin" />
      <span><b>{pins.length > 1 ? t.pinnedOf(index + 1, pins.length) : t.pinned}</b>{text}</span>
    </button>
  )
}
