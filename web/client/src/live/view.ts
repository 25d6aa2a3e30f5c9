import { randomID } from '../globals.js'
import type { Hub } from '../hub.js'
import { asError, hasCode, isTemporary, type ChatError } from '../problem.js'
import type { ChatRoom } from '../room/room.js'
import { isMessage, rowOf } from '../room/row.js'
import { Alarm } from '../time.js'
import type { Message } from '../types/index.js'
import type { Entry, Page } from '../wire.js'
import { banOf } from './ban.js'
import { LiveHistory } from './history.js'
import { Pace, samplePage } from './pace.js'
import { Replay } from './replay.js'
import { clearedBy, isAnnouncement, Rows } from './rows.js'
import { ShownRows } from './shown.js'
import type { Ban, LiveFeed } from './types.js'

const changePauses = { usual: 200, flood: 500 } // ms
const flood = { messages: 50, ms: 500 } // Nobody can read that fast, so fewer changes only save the battery.
const samplePause = 700 // ms
const mostEvents = 200
const refillPause = { least: 1000, perViewer: 1, most: 20_000 } // ms; all viewers lose their rows at the same time
const retryPauses = { temporary: 2000, lasting: 10_000 } // ms

// Typing, presence and receipts would be most of a crowd's packets, so a view takes only these topics.
const valueTopics = ['meta', 'occupancy', 'tally']
const allMessages = ['msg/#']
const changeTopics = ['msg/delete', 'msg/edit', 'msg/system'] // They are enough while it skips or replays.

/** LiveView loads and follows the messages of a LiveFeed. */
export class LiveView extends ShownRows implements LiveFeed {
  status: LiveFeed['status'] = 'loading'
  problem: ChatError | undefined
  ban: Ban | undefined
  readonly #hub: Hub
  readonly #history: LiveHistory
  readonly #unwatch: () => void
  readonly #pace: Pace
  #follower = { topics: [] as string[] } // It follows the topics of the messages.
  #replay: Replay | undefined
  #isStale = true // The next page replaces all rows.
  #missedAfter: number | undefined // Held rows may lack the deletions after this seq.
  #restarts = 0
  #isLoading = false
  #isPaused = false // The next load waits for the alarm.
  #changedAt = 0
  #isChangeDue = false
  readonly #nextLoad = new Alarm(() => {
    this.#isPaused = false
    void this.#load()
  })

  #isRefillDue = false
  readonly #nextRefill = new Alarm(() => {
    this.#isRefillDue = false
    if (this.isDepleted && !this.#isStale) this.#restart() // In a busy room, new messages have filled the screen meanwhile.
  })

  constructor(
    readonly room: ChatRoom,
    last: LiveView | undefined,
  ) {
    super(room.channel.hub)
    this.#hub = room.channel.hub
    this.#pace = new Pace(this.#hub.clock)
    this.#history = new LiveHistory(room.channel)
    if (last?.room.id === room.id) {
      this.rows = last.rows
      this.#missedAfter = last.rows.seen
      this.shown = last.shown
      this.messages = last.messages
    }
    this.#unwatch = room.watch({
      arrived: entry => {
        this.#arrived(entry)
      },
      lost: () => {
        this.#missedAfter ??= this.rows.seen
        this.#restart()
      },
      rewritten: () => {
        this.rows.held = undefined // No page would replace the older rows.
        this.#restart()
      },
      reset: () => {
        this.rows = new Rows()
        this.cleared = this.ban = undefined
        this.#restart()
        this.publish()
      },
    })
    void Promise.resolve().then(() => {
      this.#start()
    })
  }

  get isSkipping(): boolean {
    return this.#pace.isSkipping && !this.#replay
  }

  seek(at: number | undefined): void {
    if (at === this.#replay?.at) return
    if (at !== undefined && this.#replay) {
      this.#replay.at = at
      void this.#load()
    } else {
      this.#replay = at === undefined ? undefined : new Replay(at)
      this.#restart()
    }
    this.#planChange()
  }

  async post(text: string): Promise<void> {
    const cid = randomID()
    const { seq } = await this.room.post({ text, cid }).catch((error: unknown) => {
      const refused = this.#hub.outbox.items.find(item => item.cid === cid && item.refused)
      if (refused) this.#hub.outbox.discard(refused)
      if (hasCode(error, 'banned')) this.#restart() // Only a public room reports a ban on me/error.
      throw error
    })
    if (!seq || !this.isSkipping) return
    // The samples would probably skip the user's own message.
    await this.rows.load(() => this.#history.one(seq), this.#whileCurrent()).catch(() => {})
    this.#planChange()
  }

  async message(seq: number): Promise<Message | undefined> {
    const shown = this.shown.find(({ entry }) => entry.seq === seq)
    if (shown && !this.#isStale) return this.build(shown)
    const [entry] = (await this.#history.one(seq)).messages
    return entry && this.build(rowOf(entry))
  }

  close(): void {
    this.isClosed = true
    this.#restarts++
    this.#unwatch()
    this.#hub.topics.unfollow(this)
    this.#hub.topics.unfollow(this.#follower)
    this.#nextLoad.set(Infinity)
    this.#nextRefill.set(Infinity)
    this.nextChange.set(Infinity)
  }

  /** start runs after the caller has had the chance to seek. */
  #start(): void {
    if (this.isClosed) return
    this.#hub.topics.followAll(['rooms', this.room.id], valueTopics, this, 0)
    this.#restart()
  }

  #restart(): void {
    if (this.isClosed) return
    this.#restarts++
    this.#isStale = true
    this.#isPaused = false
    this.#replay &&= new Replay(this.#replay.at)
    this.#subscribe()
    void Promise.resolve().then(() => this.#load())
  }

  /**
   * subscribe uses QoS 0, since acknowledgements would double a crowd's packets. The node reports on me/sync if it skips
   * entries. The old topics end after the new ones have begun, so no deletion falls between them.
   */
  #subscribe(): void {
    const old = this.#follower
    const topics = this.#replay || this.#pace.isSkipping ? changeTopics : allMessages
    if (topics === old.topics) return
    this.#follower = { topics }
    this.#hub.topics.followAll(['rooms', this.room.id], topics, this.#follower, 0)
    this.#hub.topics.unfollow(old)
  }

  #arrived(entry: Entry): void {
    this.rows.arrive(entry, !this.#replay)
    const cleared = clearedBy(entry)
    if (cleared) this.rows.removeCleared((this.cleared = cleared))
    this.#planChange()
    if (!isMessage(entry) || this.#replay || this.#pace.isSkipping) return
    this.#pace.arrived(entry, this.rows.before(samplePage))
    if (!this.isSkipping) return
    this.#subscribe()
    void this.#load()
  }

  /** whileCurrent returns a function that reports whether a page that is asked for now still fits the view. */
  #whileCurrent(): () => boolean {
    const restarts = this.#restarts
    return () => restarts === this.#restarts
  }

  /** load gets the missing pages, one at a time. */
  async #load(): Promise<void> {
    if (this.#isLoading) return
    this.#isLoading = true
    try {
      while (!this.isClosed && !this.#isPaused && (await this.#loadNext())) this.#planChange()
    } catch (error) {
      this.#fail(asError(error))
    }
    this.#isLoading = false
  }

  /** loadNext reports whether there was a page to load. */
  async #loadNext(): Promise<boolean> {
    const isCurrent = this.#whileCurrent()
    const newest = this.rows.newest?.seq ?? 0
    const step = this.#replay?.next(newest)
    if (!step && !this.#isStale && !this.isSkipping) return false
    const began = Date.now()
    const params = step?.params ?? (this.isSkipping ? { limit: samplePage } : {})
    let announcements: Entry[] = []
    const ask = async () => {
      const page = await this.#history.find(params)
      if (this.#isStale && !step) announcements = await this.#announcementsBeside(page)
      if (step?.isJump && isCurrent()) this.rows.clear()
      return page
    }
    const page = await this.rows.load(ask, isCurrent, this.#isStale)
    if (!isCurrent()) return true
    for (const entry of announcements) this.rows.add(rowOf(entry))
    if (this.#isStale && !step) {
      this.#pace.began(page, Date.now() - began)
      this.#subscribe()
    }
    if (this.#isStale) await this.#catchUp(page, isCurrent)
    if (step) step.loaded(page)
    else if (this.isSkipping) this.#sampled(page, newest, Date.now() - began)
    return true
  }

  /** announcementsBeside returns the announcements that a page would replace, and those that the viewer has missed. */
  async #announcementsBeside({ head, messages }: Page): Promise<Entry[]> {
    const after = Math.min(this.#missedAfter ?? head, (this.rows.oldestAnnouncement?.seq ?? Infinity) - 1)
    const hasOnlyMessages = messages.filter(({ seq }) => seq > after).length >= head - after
    if (!this.showsAnnouncements || hasOnlyMessages) return [] // So most viewers of a reconnecting crowd make no call.
    const range = head - after > mostEvents ? {} : { after } // Of a long time, only the newest events are read.
    const params = { view: 'log', type: 'system', limit: mostEvents, ...range }
    const events = await this.room.channel.read<Page>('history', params)
    return events.messages.filter(entry => entry.seq > after && isAnnouncement(entry))
  }

  /** catchUp gives held rows the deletions of a time without a connection. After too many it ends the hold. */
  async #catchUp({ head }: Page, isCurrent: () => boolean): Promise<void> {
    const after = this.#missedAfter
    if (after !== undefined && this.isHeld) {
      const missed = await this.room.channel.read<Page>('history', { view: 'log', type: 'delete', after, limit: 200 })
      if (!isCurrent()) return
      for (const deletion of missed.messages) this.rows.change(deletion)
      if (missed.more) this.rows.held = undefined
    }
    this.rows.seen = Math.max(this.rows.seen, head)
    this.#missedAfter = this.problem = this.ban = undefined
    this.#isStale = false
    this.status = 'ready'
  }

  #sampled(page: Page, known: number, took: number): void {
    this.#pace.sampled(page, known, took)
    if (this.isSkipping) this.#pause(samplePause)
    else this.#restart()
  }

  #pause(ms: number): void {
    this.#isPaused = true
    this.#nextLoad.set(ms)
  }

  #fail(problem: ChatError): void {
    this.#restart()
    this.status = 'failed'
    this.problem = problem
    this.ban = banOf(problem, this.#hub.clock.now())
    const isPassing = isTemporary(problem)
    if (!isPassing) this.rows = new Rows() // A reader without access would not learn of deletions.
    // The random part spreads the viewers who have come before the room was made.
    this.#pause(retryPauses[isPassing ? 'temporary' : 'lasting'] * (0.5 + Math.random()))
    this.#planChange()
  }

  #planChange(): void {
    if (this.#isChangeDue || this.isClosed) return
    this.#isChangeDue = true
    const span = (this.rows.newest?.ts ?? 0) - (this.rows.before(flood.messages)?.ts ?? -Infinity)
    const pause = changePauses[span < flood.ms ? 'flood' : 'usual']
    this.nextChange.set(Math.min(pause, this.#changedAt + pause - Date.now()))
  }

  protected override publish(): void {
    this.#isChangeDue = false
    this.#changedAt = Date.now()
    const known = this.room.cleared
    if (known && known.seq > (this.cleared?.seq ?? 0)) this.cleared = known
    super.publish(this.#replay?.at)
    if (!this.isDepleted || this.#isStale || this.#isRefillDue || this.#replay || this.isClosed) return
    this.#isRefillDue = true
    const spread = Math.min(this.room.viewers * refillPause.perViewer, refillPause.most)
    this.#nextRefill.set(refillPause.least + Math.random() * spread)
  }
}
