// The question before a mute or a ban, and the items of a message's menu that ask it.
import type { Chat, Message, Room, User } from '@madang/chat'
import { canRestrict, rightsOf } from '@madang/chat/display'
import { nameOf, previewOf } from '../ui/content'
import { useTexts, useUi, type Ui } from '../ui/context'
import { read } from '../ui/form'
import { MenuItem } from '../ui/menu-item'
import type { Texts } from '../ui/texts'
import { withOwn } from '../ui/texts/own'
import { durationOf } from '../ui/time'
import { DialogForm } from './dialog-form'
import { moderationEn } from './texts/moderation.en'

const hour = 3600
const restrictionSeconds = [600, hour, 8 * hour, 24 * hour]
const deletionSeconds = [0, 600, hour, 24 * hour, 7 * 24 * hour]

export const moderationTexts = (t: Texts): typeof moderationEn => withOwn(moderationEn, t, 'sidePanels.')

interface Question {
  room: Room
  user: User
  act: 'mute' | 'ban'
  quote?: string // It is the start of the message that has caused the question.
  deletes?: number // The form proposes to delete the messages of so many seconds.
}

// showRestrict asks, and returns whether the user was muted or banned.
export async function showRestrict({ overlay, texts }: Ui, question: Question): Promise<boolean> {
  const title = moderationTexts(texts.value)[question.act].title(nameOf(question.user, texts.value))
  let hasActed = false
  const acted = () => (hasActed = true)
  await overlay.showDialog(title, close => <Restrict {...question} title={title} acted={acted} close={close} />)
  return hasActed
}

function Restrict(props: Question & { title: string; acted: () => void; close: () => void }) {
  const { room, user, act, quote, deletes = 0 } = props
  const own = moderationTexts(useTexts())
  const submit = async (form: HTMLFormElement) => {
    const seconds = Number(read(form, 'seconds'))
    const deleteMessages = Number(read(form, 'deletes'))
    const reason = read(form, 'reason')
    await room.moderation[act](user.id, {
      ...(seconds > 0 && { seconds }),
      ...(deleteMessages > 0 && { deleteMessages }),
      ...(reason && { reason }),
    })
    props.acted()
  }
  const durations = act === 'mute' ? [...restrictionSeconds, 0] : [0, ...restrictionSeconds]
  return (
    <DialogForm title={props.title} action={own[act].action} submit={submit} close={props.close} isDanger>
      {quote !== undefined && <Quote text={quote} />}
      <p>{own[act].effect}</p>
      {room.parent && <p>{own.sharedEffect}</p>}
      <TimeChoice name="seconds" label={own.duration} times={durations} zero={own.untilLifted} />
      {!room.onHold && (
        <TimeChoice
          name="deletes"
          label={own.deleteRecent}
          times={deletionSeconds}
          zero={own.keepMessages}
          first={deletes}
        />
      )}
      <label class="field">
        <span>{own.reason}</span>
        <input name="reason" maxLength={80} autocomplete="off" />
      </label>
    </DialogForm>
  )
}

interface TimeChoiceProps {
  name: string
  label: string
  times: number[]
  zero?: string
  first?: number
}

export function TimeChoice(props: TimeChoiceProps) {
  const t = useTexts()
  return (
    <label class="field">
      <span>{props.label}</span>
      <select name={props.name}>
        {props.times.map(seconds => (
          <option key={seconds} value={seconds} selected={seconds === props.first}>
            {seconds ? durationOf(seconds, t) : props.zero}
          </option>
        ))}
      </select>
    </label>
  )
}

export function Quote({ text }: { text: string }) {
  return (
    <blockquote class="quoted" dir="auto">
      {text}
    </blockquote>
  )
}

interface ItemsProps {
  chat: Chat
  room: Room
  message: Message
  banDeletes?: number
}

// RestrictItems is empty unless the user can stop the writer of the message.
export function RestrictItems({ chat, room, message, banDeletes = 0 }: ItemsProps) {
  const ui = useUi()
  const t = useTexts()
  const own = moderationTexts(t)
  if (!canRestrict(rightsOf(room, chat.rules), message, chat.me.id)) return null
  const about = { room, user: message.from, quote: previewOf(message, t) }
  const ban = () => showRestrict(ui, { ...about, act: 'ban', deletes: banDeletes })
  return (
    <>
      <MenuItem icon="bellOff" label={own.mute.action} run={() => showRestrict(ui, { ...about, act: 'mute' })} />
      <MenuItem icon="block" label={own.ban.action} run={ban} isDanger />
    </>
  )
}
