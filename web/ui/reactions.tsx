// The reactions below a message, and the list of the users who gave them.
import type { Message, Room } from '@madang/chat'
import { useMemo, useState } from 'preact/hooks'
import { nameOf } from './content'
import { useOverlay, useTexts } from './context'
import { isSameEmoji } from './emoji-text'
import { IconButton } from './icons'
import { useChanges } from './live'
import type { Actions } from './row-props'
import { explain } from './texts'
import { PersonItem } from './writer'

const namesInTip = 10

export function toggleReaction(room: Room, message: Message, emoji: string): void {
  room.react(message, emoji, !message.reactions.some(reaction => reaction.mine && isSameEmoji(reaction.emoji, emoji)))
}

export function Reactions({ message, actions }: { message: Message; actions: Actions }) {
  const t = useTexts()
  const { showPopup } = useOverlay()
  const showAll = (event: MouseEvent) => {
    showPopup(event.currentTarget as Element, t.whoGave, () => <Reactors message={message} room={actions.room} />)
  }
  return (
    <div class="reactions">
      {message.reactions.map(reaction => <Chip key={reaction.emoji} {...reaction} message={message} actions={actions} />)}
      {!actions.isGuest && <IconButton icon="people" class="reactors" label={t.whoGave} onClick={showAll} />}
    </div>
  )
}

// Chip loads the names for its tooltip when a mouse comes over it.
function Chip({ emoji, count, mine, message, actions }: Message['reactions'][number] & { message: Message; actions: Actions }) {
  const t = useTexts()
  const [tip, setTip] = useState<string>()
  const loadTip = async () => {
    const list = actions.room.whoReacted(message, emoji)
    await list.load()
    const names = list.items.slice(0, namesInTip).map(({ user }) => nameOf(user, t))
    setTip(names.join(', ') + (list.items.length > namesInTip ? ', …' : ''))
  }
  return (
    <button
      type="button" class="reaction" aria-pressed={mine} title={tip} disabled={actions.isGuest}
      onClick={() => { actions.room.react(message, emoji, !mine) }}
      onPointerEnter={event => { if (event.pointerType === 'mouse' && !actions.isGuest) loadTip().catch(() => { setTip(undefined) }) }}
    >
      <span aria-hidden="true">{emoji}</span>
      <b aria-hidden="true">{count}</b>
      <span class="hidden">{t.reactions(emoji, count)}</span>
    </button>
  )
}

function Reactors({ message, room }: { message: Message; room: Room }) {
  const t = useTexts()
  const { attempt } = useOverlay()
  const list = useMemo(() => room.whoReacted(message), [room, message.seq])
  useChanges(list)
  return (
    <div class="name-list" tabIndex={0} role="group" aria-label={t.whoGave}>
      <h2>{t.reactionsTitle}</h2>
      {list.status === 'loading' && <p class="hint" role="status">{t.loadingPart}</p>}
      {list.problem && <p class="problem" role="alert">{explain(list.problem, t)}</p>}
      <ul>
        {list.items.map(({ user, emoji }) => (
          <PersonItem key={`${user.id}/${emoji}`} user={user}><span class="name-list-emoji">{emoji}</span></PersonItem>
        ))}
      </ul>
      {list.hasMore && <button type="button" class="link" onClick={() => { void attempt(() => list.more()) }}>{t.more}</button>}
    </div>
  )
}
