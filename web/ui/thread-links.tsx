// The two ways from the timeline into a thread: below its first message, and above an answer that was also sent to the room.
import type { Answers, Message } from '@madang/chat'
import { PersonAvatar } from './avatar'
import { nameOf } from './content'
import { useTexts } from './context'
import { useEarlier } from './earlier'
import { Icon } from './icons'
import type { Actions } from './row-props'
import { exactTime, shortTime } from './time'
import { useToday } from './today'

export function ThreadSummary({ seq, answers, actions }: { seq: number; answers: Answers; actions: Actions }) {
  useToday()
  const t = useTexts()
  const { count, last, unread } = answers
  return (
    <button type="button" class="thread-summary" disabled={!actions.openThread} onClick={() => { actions.openThread?.(seq) }}>
      <PersonAvatar user={last.from} small />
      <b>{t.threadLink.replies(count)}</b>
      {unread > 0 && <span class="thread-new">{t.threadLink.unread(unread)}</span>}
      <span class="thread-last">{nameOf(last.from, t)}</span>
      <span title={exactTime(last.at, t)}>{shortTime(last.at, t)}</span>
    </button>
  )
}

export function ThreadOrigin({ seq, root, actions }: { seq: number; root: Message | undefined; actions: Actions }) {
  const t = useTexts()
  const text = useEarlier(actions.chat, actions.room.id, seq, root)?.text
  const open = () => {
    if (actions.openThread) actions.openThread(seq)
    else actions.jump(seq)
  }
  return (
    <button type="button" class="thread-origin" onClick={open}>
      <Icon name="thread" />
      <span>{t.threadLink.origin}{text && <>: <b>{text}</b></>}</span>
    </button>
  )
}
