// The rows of a live chat, and the button that returns to the present.
import type { LiveFeed } from '@madang/chat/live'
import type { RefObject } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { Announcer } from '../../ui/announcer'
import { useTexts, useUi } from '../../ui/context'
import { arrowStep } from '../../ui/focus'
import { Icon } from '../../ui/icons'
import { useChanges } from '../../ui/live'
import { explain } from '../../ui/texts'
import { Aiming } from './aiming'
import { showMenu } from './menu'
import { Row, writerOf } from './row'
import type { Scene } from './scene'
import { liveTextsOf, useLiveTexts } from './texts'

const controls = 'a, button:not(.name), input, label, select, textarea' // A renderer can draw them.

export function Feed({ scene, aiming }: { scene: Scene; aiming: RefObject<Aiming | null> }) {
  const { chat, feed } = scene
  useChanges(feed)
  const ui = useUi()
  const t = useTexts()
  const own = useLiveTexts()
  const area = useRef<HTMLDivElement>(null)
  const list = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    if (!area.current || !list.current) return undefined
    aiming.current = new Aiming(feed, area.current, list.current, ui.overlay)
    return aiming.current.start()
  }, [feed])

  const openMenu = ({ target }: MouseEvent) => {
    const row = (target as Element).closest<HTMLElement>('article')
    const message = feed.messages.find(({ seq }) => String(seq) === row?.dataset['seq'])
    const isSelecting = getSelection()?.type === 'Range'
    if (!row || !message || message.deleted || message.event) return
    if (isSelecting || (target as Element).closest(controls)) return
    showMenu(ui, scene, message, row.querySelector('.name') ?? row)
  }
  const toPresent = () => {
    ui.overlay.frame.current?.focus({ preventScroll: true })
    aiming.current?.release()
  }
  const { messages, status, problem, waiting } = feed
  const note = { loading: t.loadingPart, ready: own.empty, failed: explain(problem, t) }[status]
  return (
    <div class="live-area" ref={area}>
      <div class="live-list" ref={list} role="group" aria-label={t.messages} tabIndex={0} onKeyDown={walk}>
        {messages.length === 0 && <p class="hint live-note">{note}</p>}
        <div onClick={openMenu}>
          {messages.map(message => (
            <Row key={message.seq} message={message} isHeld={feed.isHeld} me={chat.me} t={t} own={own} />
          ))}
        </div>
      </div>
      {waiting > 0 && (
        <button type="button" class="button button-main to-present" onClick={toPresent}>
          <Icon name="down" />
          {t.moreBelow(waiting)}
        </button>
      )}
      {status === 'ready' && (
        <Announcer view={feed} me={chat.me.id} writerOf={(message, now) => writerOf(message, now, liveTextsOf(now))} />
      )}
    </div>
  )
}

// OverlayFeed has only the rows. Nothing holds them, and a failure shows no text on the video.
export function OverlayFeed({ feed }: { feed: LiveFeed }) {
  useChanges(feed)
  const t = useTexts()
  const own = useLiveTexts()
  useLayoutEffect(() => {
    feed.hold(false)
  }, [feed])
  return (
    <div>
      {feed.messages.map(message => (
        <Row key={message.seq} message={message} isHeld={false} isPlain t={t} own={own} />
      ))}
    </div>
  )
}

// walk moves the focus between the writers with the arrow keys. The list is a single stop for Tab.
function walk(event: KeyboardEvent): void {
  const step = arrowStep(event)
  if (!step) return
  event.preventDefault()
  const names = [...(event.currentTarget as HTMLElement).querySelectorAll<HTMLElement>('button.name')]
  const now = names.indexOf(event.target as HTMLElement)
  names[now < 0 ? names.length - 1 : now + step]?.focus()
}
