// The messages of a room. Only a part of the loaded ones is in the page, and it moves as the reader scrolls.
import type { Feed as View, Message, Thread } from '@madang/chat'
import { isSameDay, rowsOf, sharesName, sharesTime, type FeedRows } from '@madang/chat/display'
import type { Signal } from '@preact/signals'
import { Component, createRef, type ComponentChildren } from 'preact'
import { arrowStep, focusedNear, targetIn } from './focus'
import { IconButton } from './icons'
import { onLongPress } from './long-press'
import { Row } from './message'
import { hasTools, type Actions, type RowProps } from './row-props'
import { Scroller } from './scroller'
import { showMenu } from './tools'
import { isEndUncovered, isFaded } from './visibility'

const maxRows = 300
const step = 100         // rows by which the part of the feed in the page moves
const nearEnd = 40       // pixels from the newest message that still count as reading it

// Target is a message to which the feed scrolls.
export interface Target { room: string; seq: number }

interface Props {
  // room.timeline, or room.thread(seq). The owner opens and closes it, and mounts the feed when it has opened.
  // The feed follows its changes and moves its read mark. A thread begins with its first message. Use a new key for another view.
  view: View | Thread
  actions: Actions
  language: string
  line: number                   // the "new messages" line stands below this seq; 0 for no line
  isLoading?: boolean            // the view may lack the newest messages, so the read mark stays
  sent: Signal<number>           // the composer's count of sent messages; the feed scrolls to its end when the count rises
  target?: Signal<Target | null> // the feed scrolls there as soon as the view has the message, and then clears it
  hasRow?: (message: Message) => boolean // without it, all messages have a row
}

interface State {
  last: string | null      // key of the last row, while the reader is above the newest messages
  active: string | null    // key of the row under the pointer or with the focus
  marked: number | null    // seq of the message to which the reader has jumped
}

export class Feed extends Component<Props, State> {
  override state: State = { last: null, active: null, marked: null }
  private readonly scroller = createRef<HTMLDivElement>()
  private position: Scroller | undefined
  private loading = false
  private reading = 0 // timer of the read mark
  private newestShown = 0 // highest seq that has been in the page
  private sentShown = 0 // the count of sent messages at the last scroll to one
  private atStart = true // the feed was just opened
  private hadNewer = false // at the last update the loaded part ended before the newest message
  private isOnScreen = false // a host page can hide the feed, or scroll it away
  private readonly screenWatcher = new IntersectionObserver(changes => {
    this.isOnScreen = changes.at(-1)?.isIntersecting ?? false
    this.markRead()
  })
  private readonly sizeWatcher = new ResizeObserver(() => {
    this.steady()
    this.leaveEnd() // rows that are added below cause no scroll event
  })
  private stops: (() => void)[] = []
  private hasFailed = false // the last load has brought nothing; only the reader's scrolling tries again
  private folded: FeedRows & { source: readonly Message[] } | undefined
  private rowProps: RowProps[] = []
  private kept: { seq: number; release: (() => void) | undefined } | undefined // It is the lowest visible message, while the reader is above the newest.

  private get thread(): Thread | undefined {
    const { view } = this.props
    return 'seq' in view ? view : undefined
  }

  private get lines(): FeedRows {
    const { view: { messages: source }, hasRow } = this.props
    if (this.folded?.source !== source) this.folded = { ...rowsOf(hasRow ? source.filter(hasRow) : source), source }
    return this.folded
  }

  private get messages(): readonly Message[] { return this.lines.messages }

  override componentDidMount(): void {
    const { view, actions, sent, target } = this.props
    const update = () => { this.forceUpdate() }
    this.stops = [view.on('change', update), actions.room.on('change', update), sent.subscribe(update)]
    if (target) this.stops.push(target.subscribe(update))
    if (this.scroller.current) {
      this.position = new Scroller(this.scroller.current)
      this.position.toEnd()
      for (const box of [this.scroller.current, ...this.scroller.current.children]) this.sizeWatcher.observe(box)
      this.screenWatcher.observe(this.scroller.current)
      this.stops.push(onLongPress(this.scroller.current, '.bubble', this.held))
    }
    document.addEventListener('visibilitychange', this.markRead)
    window.addEventListener('focus', this.markRead)
    this.hadNewer = this.props.view.hasNewer
    this.arrive()
    this.fill()
  }

  override componentWillUnmount(): void {
    for (const stop of this.stops) stop()
    this.kept?.release?.()
    this.screenWatcher.disconnect()
    this.sizeWatcher.disconnect()
    document.removeEventListener('visibilitychange', this.markRead)
    window.removeEventListener('focus', this.markRead)
    clearTimeout(this.reading)
  }

  override getSnapshotBeforeUpdate(_: Props, old: State): null {
    this.steady(old)
    this.position?.reset() // WebKit can clamp the position between the removal of rows and the addition of others
    return null
  }

  override componentDidUpdate(_: Props, old: State): void {
    this.steady(old)
    this.arrive()
    this.hadNewer = this.props.view.hasNewer
    this.fill()
    this.keepPlace()
    this.markRead()
  }

  // steady keeps the text that somebody reads in place. At the newest message the feed follows its end instead.
  private steady({ last }: State = this.state): void {
    this.position?.steady(last === null && !this.hadNewer)
  }

  private readonly attached = (event: Event): void => {
    if (event.target !== this.scroller.current || this.scroller.current?.scrollTop) return
    this.position?.reset()
    this.steady()
  }

  // leaveEnd stops following the end when the reader is above it.
  private leaveEnd(): void {
    if (this.state.last === null && (this.position?.fromEnd ?? 0) > nearEnd) this.setState({ last: this.messages.at(-1)?.key ?? null })
  }

  // keepPlace asks the view to keep the messages on the screen, however many others arrive.
  private keepPlace(): void {
    const box = this.scroller.current
    if (!box?.clientHeight) return // A hidden feed keeps its last place.
    const { bottom } = box.getBoundingClientRect()
    const rows = this.state.last === null ? [] : this.rows()
    const seq = Number(rows.findLast(row => row.dataset.seq && row.getBoundingClientRect().top < bottom)?.dataset.seq)
    if (seq === this.kept?.seq) return
    this.kept?.release?.()
    this.kept = seq ? { seq, release: this.props.view.keepPlace?.(seq) } : undefined
  }

  // fill adds messages at an end of the rows, where the browser sends no more scroll events. Folded events may not even fill the screen.
  private fill(): void {
    const box = this.scroller.current
    if (!box?.clientHeight || !this.position || this.hasFailed) return
    const { fromStart, fromEnd } = this.position
    const { view } = this.props
    const isAbove = this.state.last !== null
    const needsNewer = (this.hadNewer || isAbove) && fromEnd < nearEnd
    const needsOlder = isAbove && this.part().start > 0 && fromStart < box.clientHeight
    const isShort = view.hasOlder && !view.hasNewer && box.scrollHeight <= box.clientHeight
    if (needsNewer || needsOlder || isShort) this.scrolled()
  }

  private rows(): HTMLElement[] { return [...this.scroller.current?.querySelectorAll('article') ?? []] }

  // arrive scrolls to a message that was sent or asked for, or at first to the first unread one.
  private arrive(): void {
    const { actions, line, sent, target, view } = this.props
    const { messages } = this
    const wanted = target?.peek()
    if (sent.peek() > this.sentShown) {
      this.sentShown = sent.peek()
      this.atStart = false
      if (target && wanted?.room === actions.room.id) target.value = null // or the next update would scroll back to it
      if (view.hasNewer) this.toNewest()
      this.toEnd() // the unsent message is the last row, also while the newest page cannot load
    } else if (target && wanted?.room === actions.room.id) {
      const index = messages.findIndex(m => m.seq === wanted.seq)
      if (index < 0) return
      target.value = null
      const end = messages[index + step]
      this.setState({ last: end?.key ?? null, marked: wanted.seq }, () => {
        const row = this.rows().find(r => r.dataset.seq === String(wanted.seq))
        if (row) this.position?.show(row, 0.5)
        actions.ui.offerFocus(row)
      })
    } else if (this.atStart && messages.length && !this.props.isLoading) {
      this.atStart = false
      const first = line > 0 && this.state.last === null && this.scroller.current?.querySelector('.new-line')
      if (first && first.getBoundingClientRect().top < (this.scroller.current?.getBoundingClientRect().top ?? 0)) this.position?.show(first, 0)
    }
  }

  private readonly toEnd = (): void => {
    this.setState({ last: null, marked: null }, () => { this.position?.toEnd() })
  }

  // toNewest shows the newest messages, also those that came while older ones were read.
  private readonly toNewest = (): void => {
    const { view } = this.props
    if (view.hasNewer) void this.props.actions.ui.overlay.attempt(() => view.open().then(this.toEnd))
    else this.toEnd()
  }

  private readonly scrolled = (): void => {
    const box = this.scroller.current
    const { messages, props: { view } } = this
    if (!box || !this.position) return
    this.steady()
    const { start, end } = this.part()
    const { fromStart, fromEnd } = this.position
    if (fromStart < box.clientHeight) {
      if (start > 0) this.setState({ last: messages[Math.max(end - step, Math.min(maxRows, messages.length)) - 1]?.key ?? null })
      else if (view.hasOlder) this.load(() => view.older())
    }
    if (fromEnd > nearEnd) {
      this.leaveEnd()
    } else if (end < messages.length) {
      this.setState({ last: messages[end + step]?.key ?? null })
    } else if (view.hasNewer) {
      this.load(() => view.newer())
    } else if (this.state.last !== null) {
      this.setState({ last: null })
    }
    this.keepPlace()
    this.markRead()
  }

  private load(work: () => Promise<void>): void {
    if (this.loading) return
    this.loading = true
    this.hasFailed = true
    const before = this.props.view.messages
    const run = async () => {
      await work()
      this.hasFailed = this.props.view.messages === before // or fill would ask again without a pause, and stall the page
    }
    void this.props.actions.ui.overlay.attempt(run).then(() => {
      this.loading = false
      if (this.scroller.current) this.forceUpdate()
    })
  }

  // markRead moves the read mark to the last message on the screen, while somebody looks at it.
  private readonly markRead = (): void => {
    this.reading ||= window.setTimeout(() => {
      this.reading = 0
      if (this.props.isLoading) return
      if (this.props.actions.room.role && this.isOnScreen && !document.hidden && document.hasFocus()) this.moveMark()
    }, 300)
  }

  private moveMark(): void {
    const { view, actions: { room } } = this.props
    const box = this.scroller.current
    if (!box) return
    const { bottom } = box.getBoundingClientRect()
    const stored = this.rows().filter(row => row.dataset.seq)
    // A mark on a message that still grows would prevent the push at its end.
    const reached = stored.filter(r => r.getBoundingClientRect().bottom <= bottom + nearEnd && !r.querySelector('.cursor'))
    const candidates = stored.length ? reached : [box]
    const row = isFaded(box) ? undefined : candidates.findLast(r => isEndUncovered(r, nearEnd))
    const last = candidates.at(-1)
    const hasUnread = room.unread + room.mentions > 0 || Number(last?.dataset.seq) > (this.thread ?? room).readUntil
    if (row !== last && hasUnread) this.markRead() // No event reports that the page has uncovered a row.
    if (!row) return
    const seq = Number(row.dataset.seq ?? 0)
    const isAtEnd = row === (stored.at(-1) ?? box) && this.state.last === null && !view.hasNewer
    if (this.thread) this.thread.markRead(seq)
    else if (room.markedUnread) return // a mark that moves would end the flag
    else if (isAtEnd && room.unread + room.mentions > 0) room.markRead() // answers in threads and edits have no row in the timeline
    else if (seq > room.readUntil) room.markRead(seq)
  }

  // part returns the part of the loaded messages that is in the page.
  private part(): { start: number; end: number } {
    const { messages } = this
    const { last } = this.state
    const index = last === null ? messages.length - 1 : messages.findLastIndex(m => m.key === last)
    const end = index < 0 ? this.endNearPlace() : index + 1
    return { start: Math.max(0, end - maxRows), end }
  }

  // endNearPlace stands in for a last row that has left the view, such as an expired message.
  private endNearPlace(): number {
    const { messages, kept } = this
    const index = kept ? messages.findIndex(({ seq = 0 }) => seq >= kept.seq) : -1
    return index < 0 ? messages.length : Math.min(index + step, messages.length)
  }

  private readonly activate = (event: Event): void => {
    const target = targetIn(event)
    const row = target.closest<HTMLElement>('article')
    // The focus returns to a link when its thread closes. Only keyboard users need the tools then.
    const isThreadLink = event.type !== 'pointerover' && target.closest('.thread-summary, .thread-origin') && !target.matches(':focus-visible')
    const key = isThreadLink ? null : row?.dataset.key ?? null
    if (key !== this.state.active) this.setState({ active: key })
  }

  private readonly deactivate = (): void => {
    const isInUse = this.props.actions.ui.overlay.popup.peek() ?? this.scroller.current?.contains(focusedNear(this.scroller.current))
    if (!isInUse) this.setState({ active: null })
  }

  private readonly held = (bubble: Element): void => {
    const key = bubble.closest<HTMLElement>('article')?.dataset.key
    const row = this.rowProps.find(({ message }) => message.key === key)
    if (!row || !hasTools(row)) return
    this.setState({ active: null })
    showMenu(row, bubble, true)
  }

  // The arrows walk through the messages, and so do Page Up and Page Down, as in any feed for screen readers.
  private readonly walk = (event: KeyboardEvent): void => {
    const arrow = arrowStep(event)
    const by = arrow ?? { PageUp: -1, PageDown: 1 }[event.key]
    const box = this.scroller.current
    if (!by || !box) return
    const { top, bottom } = box.getBoundingClientRect()
    const rows = this.rows()
    const now = rows.find(row => row.contains(targetIn(event)))
    const next = now ? rows[rows.indexOf(now) + by] : rows.findLast(row => row.getBoundingClientRect().top < bottom)
    // An arrow scrolls until the focused message's edge is in view, so that a long message can be read.
    const edge = now?.getBoundingClientRect()[by < 0 ? 'top' : 'bottom'] ?? top
    if (arrow && (!next || edge < top - 1 || edge > bottom + 1)) return
    event.preventDefault()
    next?.focus({ preventScroll: true })
    next?.scrollIntoView({ block: 'nearest' })
  }

  // describeRows returns the properties of the rows in the page. A thread begins with its first message.
  private describeRows(): RowProps[] {
    const { view, actions, language, line } = this.props
    const { active, marked } = this.state
    const { thread, lines: { messages, runs } } = this
    const { start, end } = this.part()
    const root = start === 0 && !view.hasOlder ? thread?.root : undefined
    const shown = [...root ? [root] : [], ...messages.slice(start, end)]
    const firstNew = line > 0 ? shown.find(m => m !== root && (m.seq ?? 0) > line && this.isNews(m)) : undefined
    const tabStop = shown.find(m => m.key === active) ?? shown.at(-1)
    const loaded = (seq: number | undefined) => seq === undefined ? undefined : [...root ? [root] : [], ...messages].find(m => m.seq === seq)
    return shown.map((message, i) => {
      const above = shown[i - 1] // The first row keeps its date until rows are added above it, since the feed cannot scroll further up.
      const next = shown[i + 1]
      const newDay = !above || !isSameDay(above.at, message.at)
      return {
        message, view, actions, language, newDay,
        quoted: loaded(message.replyTo),
        root: thread ? undefined : loaded(message.thread),
        run: runs.get(message.key),
        inThread: thread !== undefined,
        hasCounts: !thread && !actions.room.peer && !actions.isPlain,
        continues: !newDay && message !== firstNew && above !== root && sharesName(above, message),
        timed: !next || message === root || !sharesTime(message, next),
        firstNew: message === firstNew,
        active: message.key === active,
        inTabOrder: message === tabStop,
        pinned: message.seq !== undefined && actions.room.pinned.includes(message.seq),
        marked: message.seq !== undefined && message.seq === marked,
      }
    })
  }

  // isNews reports whether a row counts as a new message: one of another user, or an announcement.
  private isNews({ from, event }: Message): boolean {
    return from.id !== this.props.actions.me && (!event || event.type === 'announced')
  }

  override render({ view, actions }: Props): ComponentChildren {
    const t = actions.ui.texts.value
    const { messages, thread } = this
    this.rowProps = this.describeRows()
    this.newestShown = Math.max(this.newestShown, this.rowProps.findLast(({ message }) => message.seq !== undefined)?.message.seq ?? 0)
    const seen = Math.max(this.newestShown, (thread ?? actions.room).readUntil)
    const below = messages.slice(this.part().end).filter(m => (m.seq ?? 0) > seen && this.isNews(m)).length
    const isAway = this.state.last !== null || view.hasNewer
    return (
      <div class="feed-frame">
        <div
          class="feed" ref={this.scroller} onScroll={this.scrolled} onPointerOver={this.activate} onFocusIn={this.activate}
          onClick={this.activate} onPointerLeave={this.deactivate} onKeyDown={this.walk} onAnimationStart={this.attached}
        >
          <div class={thread ? 'rows rows-thread' : 'rows'} role="feed" aria-label={t.messages} aria-busy={this.loading}>
            {this.rowProps.map(row => <Row key={row.message.key} {...row} />)}
          </div>
        </div>
        {isAway && (
          <div class="to-newest">
            {below > 0 && <button type="button" class="button" onClick={this.toNewest}>{t.moreBelow(below)}</button>}
            <IconButton icon="down" label={t.toNewest} onClick={this.toNewest} />
          </div>
        )}
      </div>
    )
  }
}
