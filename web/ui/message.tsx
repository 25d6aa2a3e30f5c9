// One message of the feed with its reactions, delivery marks and actions.
import type { Chat, Message, Room, User } from '@madang/chat'
import { Component, type ComponentChildren } from 'preact'
import { PersonAvatar } from './avatar'
import { isOnlyEmoji, textOf } from './content'
import { useOverlay, useTexts, type Ui } from './context'
import { useEarlier } from './earlier'
import { showEmoji } from './emoji'
import { Formatted } from './formatted'
import { Icon, IconButton, type IconName } from './icons'
import { explain } from './texts'
import { dayOf, exactTime, timeOf } from './time'

// Actions is what the rows of one feed can do. Keep the object the same between renders. A missing function hides its control.
export interface Actions {
  ui: Ui
  chat: Chat
  room: Room
  me: string
  isGuest: boolean
  canModerate: boolean
  reply(message: Message): void
  edit(message: Message): void
  jump(seq: number): void
  pin(message: Message, on: boolean): void
  // openThread shows the thread whose first message has this seq. The feed of a thread does not offer it.
  openThread?: ((seq: number) => void) | undefined
  // showUser shows a profile. The anchor is the picture or name that was pressed, for showPopup.
  showUser?: ((user: User, anchor: Element) => void) | undefined
  // linkTo returns the absolute address of a stored message. The row copies it and confirms that.
  linkTo?: ((message: Message) => string) | undefined
  // markUnread flags the room and should close it. The feed of a thread does not offer it.
  markUnread?: (() => unknown) | undefined
}

export interface RowProps {
  message: Message
  quoted: Message | undefined // what the message answers, if it is loaded
  actions: Actions
  language: string
  newDay: boolean
  continues: boolean          // the row above has the same writer
  timed: boolean              // the row below does not have the same writer and time
  firstNew: boolean
  active: boolean             // the pointer or the focus is here
  inTabOrder: boolean
  pinned: boolean
  marked: boolean             // the reader has jumped here
}

// Row renders again only if one of its properties has changed: a feed has up to 300 rows.
export class Row extends Component<RowProps> {
  override shouldComponentUpdate(next: RowProps): boolean {
    return (Object.keys(next) as (keyof RowProps)[]).some(key => next[key] !== this.props[key])
  }

  override render(props: RowProps): ComponentChildren {
    const { message, actions, active } = props
    const t = actions.ui.texts.value
    const own = message.from.id === actions.me
    const kind = ['row', own && 'row-own', props.continues && 'row-continues', props.marked && 'row-marked']
    return (
      <article
        class={kind.filter(Boolean).join(' ')} data-key={message.key} data-seq={message.seq} tabIndex={props.inTabOrder ? 0 : -1}
        aria-label={t.messageFrom(message.from.name, timeOf(message.at, t))}
      >
        {props.newDay && <h2 class="day">{dayOf(message.at, t)}</h2>}
        {props.firstNew && <div class="new-line">{t.newMessages}</div>}
        {!own && !props.continues && <PersonAvatar user={message.from} small />}
        {!own && !props.continues && <span class="writer">{message.from.name}</span>}
        <div class="line">
          <Bubble {...props} />
          {(props.timed || message.status !== 'sent') && (
            <span class="marks">
              {own && <Delivery message={message} />}
              <span title={exactTime(message.at, t)}>{timeOf(message.at, t)}</span>
            </span>
          )}
          {active && message.seq !== undefined && !message.deleted && <Tools {...props} />}
        </div>
        {message.reactions.length > 0 && <Reactions message={message} actions={actions} />}
        {message.status === 'refused' && <Refusal message={message} room={actions.room} />}
      </article>
    )
  }
}

function Bubble({ message, quoted, actions }: RowProps) {
  const t = useTexts()
  const text = textOf(message, t)
  const { replyTo } = message
  const big = !message.deleted && replyTo === undefined && isOnlyEmoji(text)
  return (
    <div class={`bubble${message.deleted ? ' bubble-deleted' : ''}${big ? ' bubble-emoji' : ''}`}>
      {replyTo !== undefined && !message.deleted && (
        <Quote seq={replyTo} quoted={quoted} actions={actions} />
      )}
      <Formatted text={text} hasMentions={message.mentions.length > 0} />
      {message.edited && !message.deleted && <span class="edited">{t.edited}</span>}
    </div>
  )
}

function Quote({ seq, quoted, actions }: { seq: number; quoted: Message | undefined; actions: Actions }) {
  const t = useTexts()
  const { name, text } = useEarlier(actions.chat, actions.room.id, seq, quoted) ?? { name: t.earlierMessage, text: '' }
  return (
    <button type="button" class="quote" onClick={() => { actions.jump(seq) }}>
      <b>{name}</b>
      <span>{text}</span>
    </button>
  )
}

// Delivery shows how far a message of the reader has come.
function Delivery({ message }: { message: Message }) {
  const t = useTexts()
  const { status, readBy, deliveredTo } = message
  const [icon, label, kind]: [IconName, string, string] =
    status === 'waiting' ? ['clock', t.waiting, '']
    : status === 'refused' ? ['alert', t.refused, 'is-refused']
    : readBy.length ? ['checks', t.readBy(readBy.length, readBy.map(u => u.name)), 'is-read']
    : deliveredTo.length ? ['checks', t.delivered, '']
    : ['check', t.sent, '']
  return <span class={`delivery ${kind}`} title={label}><Icon name={icon} /><span class="hidden">{label}</span></span>
}

function Reactions({ message, actions }: { message: Message; actions: Actions }) {
  const t = useTexts()
  return (
    <div class="reactions">
      {message.reactions.map(({ emoji, count, mine }) => (
        <button
          type="button" key={emoji} class="reaction" aria-pressed={mine} aria-label={t.reactions(emoji, count)}
          disabled={actions.isGuest} onClick={() => { actions.room.react(message, emoji, !mine) }}
        >{emoji} <span>{count}</span></button>
      ))}
    </div>
  )
}

function Refusal({ message, room }: { message: Message; room: Room }) {
  const t = useTexts()
  return (
    <div class="refusal">
      <span>{message.problem ? explain(message.problem, t) : t.refused}</span>
      <button type="button" class="link" onClick={() => { room.retry(message) }}>{t.retry}</button>
      <button type="button" class="link" onClick={() => { room.discard(message) }}>{t.discard}</button>
    </div>
  )
}

function Tools(props: RowProps) {
  const { message, actions } = props
  const t = useTexts()
  const overlay = useOverlay()
  const react = (emoji: string) => {
    actions.room.react(message, emoji, !message.reactions.some(r => r.emoji === emoji && r.mine))
  }
  return (
    <div class="tools" role="group" aria-label={t.actions}>
      {!actions.isGuest && <>
        <IconButton icon="smile" label={t.react} onClick={event => { showEmoji(overlay, event.currentTarget as Element, t.react, react) }} />
        <IconButton icon="reply" label={t.reply} onClick={() => { actions.reply(message) }} />
      </>}
      <IconButton icon="more" label={t.more} onClick={event => { overlay.showPopup(event.currentTarget as Element, t.actions, () => <More {...props} />) }} />
    </div>
  )
}

function More({ message, actions, pinned }: RowProps) {
  const t = useTexts()
  const own = message.from.id === actions.me
  const { ask, attempt, closePopup } = useOverlay()
  const item = (icon: IconName, label: string, run: () => unknown) => (
    <button type="button" onClick={() => { closePopup(); void attempt(run) }}><Icon name={icon} />{label}</button>
  )
  const remove = async () => { if (await ask(t.deleteAsk, t.delete)) actions.room.delete(message) }
  return (
    <div class="menu">
      {window.isSecureContext && item('copy', t.copy, () => navigator.clipboard.writeText(textOf(message, t)))}
      {own && message.type === 'text' && item('edit', t.edit, () => { actions.edit(message) })}
      {actions.canModerate && item('pin', pinned ? t.unpin : t.pin, () => { actions.pin(message, !pinned) })}
      {(own || actions.canModerate) && item('trash', t.delete, remove)}
      <p class="hint">{exactTime(message.at, t)}</p>
    </div>
  )
}
