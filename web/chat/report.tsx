// The dialog in which a user reports a message, and can block its writer.
import type { Chat, ReportReason, Room, User } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useOverlay, useTexts } from '../ui/context'
import { read } from '../ui/form'
import { useChanges } from '../ui/live'
import { withOwn } from '../ui/texts/own'
import { DialogForm } from './dialog-form'

const reasons = ['spam', 'abuse', 'sexual', 'violence', 'other'] as const

const en = {
  title: 'Report message',
  hint: (who: string) => `Moderators get a copy of this message. ${who} won’t be told that you reported it.`,
  why: 'What’s wrong with it?',
  reason: { spam: 'Spam or scam', abuse: 'Harassment or hate', sexual: 'Sexual content', violence: 'Violence or threats', other: 'Something else' },
  details: 'Details (optional)',
  block: (who: string) => `Also block ${who}`,
  sent: 'Thanks. Your report was sent.',
}

// Without a chat, the dialog offers no block.
interface Props { chat?: Chat; room: Pick<Room, 'report'>; seq: number; writer: User; close: () => void }

export function Report({ chat, room, seq, writer, close }: Props) {
  const texts = useTexts()
  const t = withOwn(en, texts, 'reportForm.')
  const { toast } = useOverlay()
  const reason = useSignal<ReportReason | undefined>(undefined)
  useChanges(chat?.blocks ?? null)
  const isUser = !writer.id.includes('~') // guests, services and deleted users cannot be blocked
  const canBlock = !!chat && isUser && !chat.blocks.items.some(({ id }) => id === writer.id)
  const send = async (form: HTMLFormElement) => {
    const blocks = new FormData(form).has('block')
    await room.report(seq, reason.value ?? 'other', read(form, 'text'))
    if (blocks) await chat?.blocks.add(writer.id)
    toast(() => t.sent)
  }
  return (
    <DialogForm title={t.title} action={texts.report} submit={send} close={close} isIncomplete={!reason.value} isDanger>
      <p class="hint">{t.hint(writer.name)}</p>
      <fieldset class="options">
        <legend>{t.why}</legend>
        {reasons.map(one => (
          <label class="option" key={one}>
            <input type="radio" name="reason" checked={reason.value === one} onChange={() => { reason.value = one }} />
            {t.reason[one]}
          </label>
        ))}
      </fieldset>
      <label class="field">
        <span>{t.details}</span>
        <input name="text" maxLength={512} autocomplete="off" />
      </label>
      {canBlock && <label class="option"><input type="checkbox" name="block" />{t.block(writer.name)}</label>}
    </DialogForm>
  )
}
