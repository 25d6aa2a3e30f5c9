// One row of the feed: a message with its reactions, receipts and tools, or an event.
import type { Message } from '@madang/chat'
import { isForwarded, isService } from '@madang/chat/display'
import { Component, type ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Boundary } from './boundary'
import { isOnlyEmoji, nameOf, textOf } from './content'
import { useTexts } from './context'
import { useEarlier } from './earlier'
import { Announcement, EventLine } from './events'
import { rendererFor } from './extensions'
import { widthOf } from './files/album'
import { Attached } from './files/attached'
import { isVisual } from './files/kinds'
import { Formatted } from './formatted'
import { Icon } from './icons'
import { Reactions } from './reactions'
import { Delivery, GroupTicks, UnreadCount } from './receipts'
import { Rendered } from './rendered'
import { useRightClick } from './right-click'
import { hasTools, type Actions, type RowProps } from './row-props'
import { StreamState } from './stream'
import { explain } from './texts'
import { ThreadOrigin, ThreadSummary } from './thread-links'
import { dayOf, exactTime, timeOf } from './time'
import { useToday } from './today'
import { showMenu, Tools } from './tools'
import { Writer } from './writer'

const usualDelivery = 2000 // ms

// Row renders again only if one of its properties has changed: a feed has up to 300 rows.
export class Row extends Component<RowProps> {
  override shouldComponentUpdate(next: RowProps): boolean {
    return (Object.keys(next) as (keyof RowProps)[]).some(key => next[key] !== this.props[key])
  }

  override render(props: RowProps): ComponentChildren {
        const { message, actions, run } = props
    const t = actions.ui.texts.value
    const isOwn = !run && message.from.id === actions.me
    const isBackend = !run && !actions.isPlain && isService(message.from)
    const kind = ['row', run && 'row-event', isOwn && 'row-own', isBackend && 'row-service', props.continues && 'row-continues', props.marked && 'row-marked']
    return (
      <article
        class={kind.filter(Boolean).join(' ')} data-key={message.key} data-seq={(run?.at(-1) ?? message).seq}
        tabIndex={props.inTabOrder ? 0 : -1} aria-label={t.messageFrom(nameOf(message.from, t), timeOf(message.at, t))}
      >
        {props.newDay && <Day at={message.at} />}
        {props.firstNew && <div class="new-line">{t.newMessages}</div>}
        <Boundary message={message}>
          {!run && <Written {...props} />}
          {run && (message.event?.type === 'announced' ? <Announcement message={message} /> : <EventLine run={run} actions={actions} />)}
        </Boundary>
      </article>
    )
  }
}

function Day({ at }: { at: number }) {
  useToday()
  return <h2 class="day">{dayOf(at, useTexts())}</h2>
}

function Written(props: RowProps) {
  const t = useTexts()
  const { message, actions } = props
  const { seq, answers } = message
  return (
    <>
      {message.from.id !== actions.me && !props.continues && <Writer user={message.from} actions={actions} isTabStop={props.inTabOrder} />}
      <div class="line-frame">
        <div class="line">
          <Bubble {...props} />
          <Marks {...props} />
          {props.active && hasTools(props) && <Tools {...props} />}
        </div>
      </div>
      {message.reactions.length > 0 && <Reactions message={message} actions={actions} />}
      {answers && seq !== undefined && !props.inThread && <ThreadSummary seq={seq} answers={answers} actions={actions} />}
      {answers && props.inThread && <div class="replies-line">{t.threadLink.replies(answers.count)}</div>}
      {message.problem && <Refusal message={message} actions={actions} />}
      {message.status === 'waiting' && message.files.every(({ id }) => id) && <Cancel message={message} actions={actions} />}
    </>
  )
}

// Marks has the time and the receipts. A thread shows no receipts, because the room's read mark also passes unread answers.
function Marks({ message, actions, view, timed, inThread, hasCounts }: RowProps) {
  const t = useTexts()
  const isUnsent = message.status !== 'sent'
  const usesNumbers = hasCounts && t.code === 'ko' // Outside Korea, a bare number reads as a reaction.
  const hasTicks = message.from.id === actions.me && !inThread && !usesNumbers
  const hasCount = usesNumbers && !isUnsent && !message.deleted && message.unreadBy.length > 0
  if (!timed && !isUnsent && !hasCount) return null
  return (
    <span class="marks">
      {hasCount && <UnreadCount message={message} view={view} />}
      {(timed || isUnsent) && (
        <span class="marks-time">
          {(hasTicks || isUnsent) && (hasCounts && !isUnsent ? <GroupTicks message={message} view={view} /> : <Delivery message={message} />)}
          <span title={exactTime(message.at, t)}>{timeOf(message.at, t)}</span>
        </span>
      )}
    </span>
  )
}

function Bubble(props: RowProps) {
  const { message, quoted, root, actions, view, inThread } = props
  const rightClick = useRightClick(hasTools(props) ? bubble => { showMenu(props, bubble, true) } : undefined)
  const t = useTexts()
  const text = textOf(message, t)
  const { replyTo, thread, deleted, files } = message
  const isPlain = replyTo === undefined && (inThread || thread === undefined) && !isForwarded(message)
  const renderer = rendererFor(actions.ui.extensions.value, message)
  const formatted = <Formatted text={text} room={actions.room} mentions={message.mentions} isGrowing={message.stream === 'open'} />
  const own = renderer ? <Rendered message={message} renderer={renderer}>{formatted}</Rendered> : !deleted && actions.drawOwn?.(message, formatted)
  const isBig = !deleted && !own && isPlain && files.length === 0 && isOnlyEmoji(text)
  const album = files.filter(isVisual)
  const width = album.length > 0 ? `${widthOf(album, text !== '' || !isPlain || album.length < files.length)}px` : undefined
  const kind = ['bubble', deleted && 'bubble-deleted', isBig && 'bubble-emoji', width && 'bubble-album']
  const content = (
    <>
      {own || formatted}
      {message.stream && <StreamState message={message} quoted={quoted} actions={actions} />}
      {message.edited && !deleted && <span class="edited">{t.edited}</span>}
    </>
  )
  return (
    <div class={kind.filter(Boolean).join(' ')} style={{ width }} {...rightClick}>
      {isForwarded(message) && <div class="forwarded"><Icon name="forward" />{t.forwarded}</div>}
      {thread !== undefined && !inThread && !deleted && <ThreadOrigin seq={thread} root={root} actions={actions} />}
      {replyTo !== undefined && !deleted && <Quote seq={replyTo} quoted={quoted} actions={actions} />}
      {files.length > 0 && <Attached room={actions.room} view={view} message={message} VoiceNote={actions.VoiceNote} />}
      {files.length > 0 ? (text || own) && <div>{content}</div> : content}
      {message.annotations && actions.LinkCard && <actions.LinkCard message={message} />}
      {inThread && message.meta?.['in_room'] === true && <span class="also-sent">{t.threadLink.alsoSent}</span>}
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

// Cancel appears once a message waits for longer than usual. An upload has its own button.
function Cancel({ message, actions }: { message: Message; actions: Actions }) {
  const t = useTexts()
  const [isLate, setLate] = useState(false)
  useEffect(() => {
    const timer = setTimeout(setLate, usualDelivery, true)
    return () => { clearTimeout(timer) }
  }, [])
  if (!isLate) return null
  return <div class="cancel-sending"><button type="button" class="link" onClick={() => { actions.room.discard(message) }}>{t.cancelSending}</button></div>
}

// Refusal says why a message is not stored yet. The library itself repeats a message that only has to wait.
function Refusal({ message, actions }: { message: Message; actions: Actions }) {
  const t = useTexts()
  const { room } = actions
  const isUpload = message.files.some(({ id }) => !id)
  const reason = <span role="status">{explain(message.problem, t, isUpload ? t.files.problem : {})}</span>
  if (message.status !== 'refused') return <div class="refusal refusal-waiting">{reason}</div>
  const needsEdit = ['filtered', 'too_large'].includes(message.problem?.code ?? '') && message.type === 'text' && !isUpload
  return (
    <div class="refusal">
      {reason}
      <span>
        {needsEdit
          ? <button type="button" class="link" onClick={() => { actions.edit(message) }}>{t.edit}</button>
          : <button type="button" class="link" onClick={() => { room.retry(message) }}>{t.retry}</button>}
        <button type="button" class="link" onClick={() => { room.discard(message) }}>{t.discard}</button>
      </span>
    </div>
  )
}
