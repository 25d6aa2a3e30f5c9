// The dialog in which a moderator writes an announcement.
import type { Room } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { DialogForm } from '../dialog-form'
import { usePanelTexts } from './texts'

export function Announce({ room, close }: { room: Room; close: () => void }) {
  const t = usePanelTexts()
  const text = useSignal('')
  const post = () => room.moderation.announce(text.value.trim())
  return (
    <DialogForm title={t.announce} action={t.post} submit={post} close={close} isIncomplete={!text.value.trim()}>
      <label class="field">
        <span>{t.announceHint}</span>
        <textarea class="long-text" rows={4} dir="auto" onInput={event => { text.value = event.currentTarget.value }} />
      </label>
    </DialogForm>
  )
}
