import { Emitter } from '../events.js'
import { randomID } from '../globals.js'
import type { Hub } from '../hub.js'
import { asError, hasCode, isTemporary, type ChatError } from '../problem.js'
import { History } from '../room/history.js'
import { messageOf, type Scene } from '../room/messages.js'
import type { ChatRoom } from '../room/room.js'
import { isMessage, rowOf, type Row } from '../room/row.js'
import { Alarm } from '../time.js'
import type { Message } from '../types/index.js'
import type { Entry, From, Page } from '../wire.js'
import { Pace, samplePage } from './pace.js'
import { Replay } from './replay.js'
import { Rows } from './rows.js'
import type { LiveFeed } from './types.js'

const changePauses = { usual: 200, flood: 500 } // ms
const flood = { messages: 50, ms: 500 } // Nobody can read that fast, so fewer changes only save the battery.
const samplePause = 700 // ms
const retryPauses = { temporary: 2000, lasting: 10_000 } // ms

/** These topics are enough for a view that skips or replays. Typing, presence and receipts would be most of a crowd's packets. */
const lightTopics = ['meta', 'occupancy', 'tally', 'msg/delete', 'msg/edit', 'msg/system']

/** A crowd would ask for the profile of each writer, so a message has the name and picture of its time. */
const people = { of: ({ user, name = user, avatar }: From) => ({ id: user, name, ...(avatar && { avatar }) }) }

const isShown = ({ deleted, entry }: Row) => !deleted && !entry.silent && !entry.open

/** LiveView loads and follows the messages of a LiveFeed. */
export class LiveView extends Emitter implements LiveFeed {
  messages: readonly Message[] = []
  status: LiveFeed['status'] = 'loading'
  problem: ChatError | undefined
  waiting = 0
  readonly #hub: Hub
  readonly #history: History
  readonly #unwatch: () => void
  readonly #pace = new Pace()
  readonly #built = new WeakMap<Entry, Message>()
  readonly #allMessages = {} // It is the follower of the topic with all messages.
  #rows = new Rows()
  #shown: readonly Row[] = []
  #replay: Replay | undefined
  #isStale = true // The next page replaces all rows.
  #missedAfter: number | undefined // Held rows may lack the deletions after this seq.
  #restarts = 0
  #isLoading = false
  #isPaused = false // The next load waits for the alarm.
  #isClosed = false
  #changedAt = 0
  #isChangeDue = false
  readonly #nextLoad = new Alarm(() => {
    this.#isPaused = false
    void this.#load()
  })
  readonly #nextChange = new Alarm(() => {
    this.#publish()
  })

  constructor(
    readonly room: ChatRoom,
    last: LiveView | undefined,
  ) {
    super()
    this.#hub = room.channel.hub
    this.#history = new History(room.channel)
    if (last?.room.id === room.id) {
      this.#rows = last.#rows
      this.#missedAfter = last.#rows.seen
      this.#shown = last.#shown
      this.messages = last.messages
    }
    this.#unwatch = room.watch({
      arrived: entry => {
        this.#arrived(entry)
      },
      lost: () => {
        this.#missedAfter ??= this.#rows.seen
        this.#restart()
      },
      reset: () => {
        this.#rows = new Rows()
        this.#restart()
        this.#publish()
      },
    })
    void Promise.resolve().then(() => {
      this.#start()
    })
  }

  get isSkipping(): boolean {
    return this.#pace.isSkipping && !this.#replay
  }

  get isHeld(): boolean {
    return this.#rows.held !== undefined
  }

  hold(on: boolean): void {
    if (on === this.isHeld) return
    this.#rows.held = on ? this.#shown : undefined
    this.#publish()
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
      if (hasCode(error, 'banned')) this.#restart() // The subscription of a banned user is only silent.
      throw error
    })
    if (!seq || !this.isSkipping) return
    // The samples would probably skip the user's own message.
    await this.#rows.load(() => this.#history.one(seq), this.#whileCurrent()).catch(() => {})
    this.#planChange()
  }

  async message(seq: number): Promise<Message | undefined> {
    const shown = this.#shown.find(({ entry }) => entry.seq === seq)
    if (shown && !this.#isStale) return this.#build(shown)
    const [entry] = (await this.#history.one(seq)).messages
    return entry && this.#build(rowOf(entry))
  }

  close(): void {
    this.#isClosed = true
    this.#restarts++
    this.#unwatch()
    this.#hub.topics.unfollow(this)
    this.#hub.topics.unfollow(this.#allMessages)
    this.#nextLoad.set(Infinity)
    this.#nextChange.set(Infinity)
  }

  /** start runs after the caller has had the chance to seek. */
  #start(): void {
    if (this.#isClosed) return
    this.#hub.topics.followAll(['rooms', this.room.id], lightTopics, this)
    this.#restart()
  }

  #restart(): void {
    if (this.#isClosed) return
    this.#restarts++
    this.#isStale = true
    this.#isPaused = false
    this.#replay &&= new Replay(this.#replay.at)
    this.#subscribe()
    void Promise.resolve().then(() => this.#load())
  }

  #subscribe(): void {
    if (this.#replay || this.#pace.isSkipping) this.#hub.topics.unfollow(this.#allMessages)
    else this.#hub.topics.follow(['rooms', this.room.id], 'msg/#', this.#allMessages)
  }

  #arrived(entry: Entry): void {
    this.#rows.arrive(entry, !this.#replay)
    this.#planChange()
    if (!isMessage(entry) || this.#replay || this.#pace.isSkipping) return
    this.#pace.arrived(entry, this.#rows.before(samplePage))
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
      while (!this.#isClosed && !this.#isPaused && (await this.#loadNext())) this.#planChange()
    } catch (error) {
      this.#fail(asError(error))
    }
    this.#isLoading = false
  }

  /** loadNext reports whether there was a page to load. */
  async #loadNext(): Promise<boolean> {
    const isCurrent = this.#whileCurrent()
    const newest = this.#rows.newest?.seq ?? 0
    const step = this.#replay?.next(newest)
    if (!step && !this.#isStale && !this.isSkipping) return false
    const began = Date.now()
    const params = step?.params ?? (this.isSkipping ? { limit: samplePage } : {})
    const ask = async () => {
      const page = await this.#history.find(params)
      if (step?.isJump && isCurrent()) this.#rows.clear()
      return page
    }
    const page = await this.#rows.load(ask, isCurrent, this.#isStale)
    if (!isCurrent()) return true
    if (this.#isStale) await this.#catchUp(page, isCurrent)
    if (step) step.loaded(page)
    else if (this.isSkipping) this.#sampled(page, newest, Date.now() - began)
    return true
  }

  /** catchUp gives held rows the deletions of a time without a connection. After too many it ends the hold. */
  async #catchUp({ head }: Page, isCurrent: () => boolean): Promise<void> {
    const after = this.#missedAfter
    if (after !== undefined && this.isHeld) {
      const missed = await this.room.channel.read<Page>('history', { view: 'log', type: 'delete', after, limit: 200 })
      if (!isCurrent()) return
      for (const deletion of missed.messages) this.#rows.change(deletion)
      if (missed.more) this.#rows.held = undefined
    }
    this.#rows.seen = Math.max(this.#rows.seen, head)
    this.#missedAfter = this.problem = undefined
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
    const isPassing = isTemporary(problem)
    if (!isPassing) this.#rows = new Rows() // A reader without access would not learn of deletions.
    // The random part spreads the viewers who have come before the room was made.
    this.#pause(retryPauses[isPassing ? 'temporary' : 'lasting'] * (0.5 + Math.random()))
    this.#planChange()
  }

  #planChange(): void {
    if (this.#isChangeDue || this.#isClosed) return
    this.#isChangeDue = true
    const span = (this.#rows.newest?.ts ?? 0) - (this.#rows.before(flood.messages)?.ts ?? -Infinity)
    const pause = changePauses[span < flood.ms ? 'flood' : 'usual']
    this.#nextChange.set(Math.min(pause, this.#changedAt + pause - Date.now()))
  }

  /** publish emits the change at once. So a hold always has the rows that are on the screen. */
  #publish(): void {
    if (this.#isClosed) return
    const now = this.#hub.clock.now()
    this.#nextChange.set(this.#rows.expire(now) - now)
    this.#isChangeDue = false
    this.#changedAt = Date.now()
    const newest = this.#rows.upTo(this.#replay?.at ?? Infinity).filter(isShown)
    this.#shown = this.#rows.held ?? newest
    this.waiting = Math.max(0, (newest.at(-1)?.entry.n ?? 0) - (this.#shown.at(-1)?.entry.n ?? 0))
    this.messages = this.#shown.map(row => this.#build(row))
    this.emit('change')
  }

  #build(row: Row): Message {
    const scene: Scene = { me: this.#hub.me, people }
    const message = this.#built.get(row.entry) ?? messageOf(row, [], scene)
    this.#built.set(row.entry, message)
    return message
  }
}
