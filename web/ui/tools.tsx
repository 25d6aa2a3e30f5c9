// What a user can do with a message: the buttons beside it, and its menu.
import { canChange, isForwarded, rightsOf } from '@madang/chat/display'
import { canForward, textOf } from './content'
import { useTexts } from './context'
import { copy } from './copy'
import { showEmoji } from './emoji'
import { commonEmoji } from './emoji-text'
import { actionsFor, plainOf } from './extensions'
import { IconButton } from './icons'
import { useChanges } from './live'
import { MenuItem } from './menu-item'
import { toggleReaction } from './reactions'
import { showReaders } from './receipts'
import type { RowProps } from './row-props'
import { exactTime } from './time'

type Props = Pick<RowProps, 'message' | 'actions' | 'view' | 'pinned' | 'inThread' | 'hasCounts'>

function pickReaction({ message, actions: { ui, room } }: Props, anchor: Element): void {
  showEmoji(ui.overlay, anchor, ui.texts.value.react, emoji => { toggleReaction(room, message, emoji) })
}

// threadOpener returns the function behind "Reply in thread", if the row offers that.
function threadOpener({ message, actions: { openThread }, inThread }: Props): (() => void) | undefined {
  const seq = message.thread ?? message.seq
  return openThread && !inThread && seq !== undefined ? () => { openThread(seq) } : undefined
}

// showMenu opens the menu of a message. After a long press or a right click it also has what the buttons beside the message do.
export function showMenu(props: Props, anchor: Element, isHeld: boolean): void {
  const { overlay, texts } = props.actions.ui
  overlay.showPopup(anchor, texts.value.actions, () => <Menu {...props} anchor={anchor} isHeld={isHeld} />, isHeld)
}

export function Tools(props: Props) {
  const { message, actions } = props
  const t = useTexts()
  const openThread = threadOpener(props)
  return (
    <div class="tools" role="group" aria-label={t.actions}>
      {!actions.isGuest && <>
        <IconButton icon="smile" label={t.react} onClick={event => { pickReaction(props, event.currentTarget as Element) }} />
        <IconButton icon="reply" label={t.reply} onClick={() => { actions.reply(message) }} />
        {openThread && <IconButton icon="thread" label={t.threadLink.reply} onClick={openThread} />}
      </>}
      <IconButton icon="more" label={t.more} onClick={event => { showMenu(props, event.currentTarget as Element, false) }} />
    </div>
  )
}

function Menu({ anchor, isHeld, ...props }: Props & { anchor: Element; isHeld: boolean }) {
  const { message, actions, view, pinned, inThread, hasCounts } = props
  const { ui, chat, room, linkTo, markUnread, report, forward } = actions
  useChanges(room)
  const t = useTexts()
  const text = textOf(message, t)
  const isOwn = message.from.id === actions.me && !actions.isPlain
  const isChangeable = isOwn && canChange(chat, room, message)
  const canDelete = isOwn ? isChangeable : actions.canModerate && rightsOf(room, chat.rules).canDeleteOthers
  const hasReaders = hasCounts && message.readBy.length + message.unreadBy.length > 0
  const remove = async () => {
    if (await ui.overlay.ask(t.deleteAsk, t.delete)) room.delete(message)
  }
  return (
    <div class="menu">
      {isHeld && !actions.isGuest && <QuickActions {...props} anchor={anchor} />}
      {actionsFor(ui.extensions.value, message).map(own => <MenuItem key={own} icon="chevron" label={own.label} run={() => own.run(plainOf(message))} />)}
      {forward && canForward(message) && <MenuItem icon="forward" label={t.forward} run={() => forward(message)} />}
      {text && <MenuItem icon="copy" label={t.copy} run={() => copy(ui, text, t.textCopied)} />}
      {linkTo && <MenuItem icon="link" label={t.copyLink} run={() => copy(ui, linkTo(message), t.linkCopied)} />}
      {hasReaders && <MenuItem icon="checks" label={t.receipt.title} run={() => { showReaders(ui, anchor, message, view) }} />}
      {markUnread && room.role && !inThread && <MenuItem icon="unread" label={t.markAsUnread} run={markUnread} />}
      {isChangeable && message.type === 'text' && !isForwarded(message) && <MenuItem icon="edit" label={t.edit} run={() => { actions.edit(message) }} />}
      {actions.canModerate && <MenuItem icon="pin" label={pinned ? t.unpin : t.pin} run={() => { actions.pin(message, !pinned) }} />}
      {report && !isOwn && <MenuItem icon="alert" label={t.report} run={() => report(message)} />}
      {canDelete && <MenuItem icon="trash" label={t.delete} run={remove} isDanger />}
      {actions.moderate?.(message)}
      <p class="hint">{exactTime(message.at, t)}</p>
    </div>
  )
}

function QuickActions({ anchor, ...props }: Props & { anchor: Element }) {
  const { message, actions } = props
  const t = useTexts()
  const openThread = threadOpener(props)
  const react = (emoji: string) => {
    actions.ui.overlay.closePopup()
    toggleReaction(actions.room, message, emoji)
  }
  return (
    <>
      <div class="quick-reactions">
        {commonEmoji.slice(0, 6).map(emoji => <button type="button" key={emoji} onClick={() => { react(emoji) }}>{emoji}</button>)}
        <IconButton icon="plus" label={t.react} onClick={() => { pickReaction(props, anchor) }} />
      </div>
      <MenuItem icon="reply" label={t.reply} run={() => { actions.reply(message) }} />
      {openThread && <MenuItem icon="thread" label={t.threadLink.reply} run={openThread} />}
    </>
  )
}
