// The reactions below a message.
import type { Message, Room } from '@madang/chat'
import { loadPart } from '@madang/chat/parts'
import { useState } from 'preact/hooks'
import { nameOf } from './content'
import { useOverlay, useTexts } from './context'
import { isSameEmoji } from './emoji-text'
import { IconButton } from './icons'
import type { Actions } from './row-props'

const namesInTip = 10

export function toggleReaction(room: Room, message: Message, emoji: string): void {
  room.react(message, emoji, !message.reactions.some(reaction => reaction.mine && isSameEmoji(reaction.emoji, emoji)))
}

export function Reactions({ message, actions }: { message: Message; actions: Actions }) {
  const t = useTexts()
  const { attempt, showPopup } = useOverlay()
  const showAll = (event: MouseEvent) => {
    const anchor = event.currentTarget as Element
    void attempt(async () => {
      const { Reactors } = await loadPart(() => import('./name-lists'), 'Reactors')
      showPopup(anchor, t.whoGave, () => <Reactors message={message} room={actions.room} />)
    })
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
