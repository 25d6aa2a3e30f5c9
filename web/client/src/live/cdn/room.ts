import { Emitter } from '../../events.js'
import { browser, randomID } from '../../globals.js'
import { badLevel } from '../../link.js'
import { asError, hasCode, isTemporary, type ChatError } from '../../problem.js'
import { Alarm, Clock } from '../../time.js'
import type { Message, Options, ReportReason, User } from '../../types/index.js'
import type { Entry, RoomInfo } from '../../wire.js'
import { banOf } from '../ban.js'
import type { Ban, CdnEvents, CdnOptions, CdnRoom } from '../types.js'
import { CdnFeed } from './feed.js'
import { CdnLogin } from './login.js'
import { RecentReader, staffHash, warnIfUncached, type Recent } from './recent.js'

// Times in ms.
const reportEvery = 14_000 // also the time between two polls of a hidden page
const latestFirstReport = 10_000 // Low ids report first, so a node lowers the share before a crowd has reported.
const firstRetry = 2000
const longestRetry = 30_000
const refusedRetry = 4000
const cheerEvery = 500
const resendWithin = 10_000 // Later, the same text is a new message.
const recheckEvery = 10_000 // a mute or a ban

const noPins: readonly number[] = []
const pageEvents = ['pagehide', 'pageshow'] as const

/** PolledRoom reads a room through a CDN, and writes to it over HTTP. */
export class PolledRoom extends Emitter<CdnEvents> implements CdnRoom {
  readonly id: string
  readonly feed: CdnFeed
  readonly clock = new Clock()
  status: CdnRoom['status'] = 'connecting'
  pinned = noPins
  userChanges = 0
  verifying = false
  isStaff = false
  ban: Ban | undefined
  muted = false
  mutedUntil: number | undefined
  muteReason: string | undefined
  readonly #url: string
  readonly #path: string
  readonly #updates: RecentReader
  readonly #firstPages: RecentReader
  readonly #login: CdnLogin
  readonly #viewerID = Math.floor(Math.random() * 2 ** 32)
  #nextReport = Date.now() + (this.#viewerID / 2 ** 32) * latestFirstReport
  #nextCheer = 0
  #nextCheck = 0
  #cheeredUntil: number | undefined // time of the newest cheers that were emitted
  #user = '' // The fields about the viewer's rights belong to this user.
  #checkedExtras: string | undefined
  #mustCheck = false // The user may have been banned or muted before this room was opened.
  #unconfirmed: { text: string; cid: string; until: number } | undefined // Sending it again must not store it twice.
  #failures = 0
  #logged = ''
  #hasProbed = false
  #isPolling = false
  #isClosed = false
  readonly #nextPoll = new Alarm(() => void this.#poll())

  constructor({ cdn, room, login }: CdnOptions) {
    super()
    const address = cdn.replace(/\/$/, '')
    this.id = room
    this.#path = `/rooms/${encodeURIComponent(room)}`
    this.#url = `${address}/api/v1${this.#path}`
    this.#updates = new RecentReader(`${this.#url}/recent`)
    this.#firstPages = new RecentReader(`${this.#url}/recent/first`)
    this.#login = new CdnLogin(
      address,
      () => {
        this.#loggedIn()
      },
      () => {
        this.changed()
      },
    )
    this.feed = new CdnFeed(this)
    this.#login.use(login)
    browser.document?.addEventListener('visibilitychange', this.#wake)
    for (const type of pageEvents) browser.window?.addEventListener?.(type, this.#followPage)
    void this.#poll()
  }

  get me(): User {
    return this.#login.me
  }

  get loginFailed(): boolean {
    return this.#login.hasFailed
  }

  get banned(): boolean {
    return !!this.ban
  }

  get viewers(): number {
    return this.feed.last?.viewers ?? 0
  }

  get frozen(): boolean {
    return this.feed.last?.frozen ?? false
  }

  get slowMode(): number {
    return this.feed.last?.slow_mode ?? 0
  }

  get minLevel(): number {
    return this.feed.last?.min_level ?? 0
  }

  get noRepeats(): boolean {
    return this.feed.last?.no_repeats ?? false
  }

  get maxLength(): number | undefined {
    return this.feed.last?.max_length
  }

  get editWindow(): number {
    return this.feed.last?.edit_window ?? 0
  }

  now(): number {
    return this.clock.now()
  }

  setLogin(login: Options['login']): void {
    this.#login.use(login)
    this.isStaff = false
    this.#checkedExtras = undefined
    this.changed()
  }

  recheck(user: string, ban?: Ban): void {
    if (this.#user && this.#user !== user) return
    this.#user = user
    this.ban ??= ban
    this.#mustCheck = true
    this.#nextCheck = 0
    this.#checkIfDue()
    this.changed()
  }

  cheer(name: string): boolean {
    if (Date.now() < this.#nextCheer || this.status !== 'online') return false
    this.#nextCheer = Date.now() + cheerEvery
    if (Math.random() >= (this.feed.last?.share ?? 0)) this.emit('cheer', { [name]: 1 })
    else this.#act(`/cheers/${encodeURIComponent(name)}`, {}).catch(() => {}) // The next responses show it.
    return true
  }

  async report(seq: number, reason: ReportReason, text?: string): Promise<void> {
    await this.#act(`/messages/${seq}/report`, { reason, text })
  }

  async delete({ seq }: Message): Promise<void> {
    await this.#act('/messages', { type: 'delete', target: seq, data: {} })
  }

  close(): void {
    this.#isClosed = true
    this.#nextPoll.set(Infinity)
    this.#login.suspend()
    this.feed.close()
    browser.document?.removeEventListener('visibilitychange', this.#wake)
    for (const type of pageEvents) browser.window?.removeEventListener?.(type, this.#followPage)
  }

  /** read is for the feed. */
  async read(isFirst: boolean): Promise<Recent> {
    const problem = badLevel([this.id])
    if (problem) throw problem
    return (isFirst ? this.#firstPages : this.#updates).read()
  }

  /** post is for the feed. It never retries, because a crowd's retries would prolong an overload. */
  async post(text: string): Promise<Omit<Entry, 'n'>> {
    const failed = this.#unconfirmed
    const cid = failed?.text === text && Date.now() < failed.until ? failed.cid : randomID()
    this.#unconfirmed = undefined
    const { from } = this.#login
    try {
      const { seq, ts } = await this.#act<Pick<Entry, 'seq' | 'ts'>>('/messages', { cid, data: { text } })
      return { room: this.id, seq, ts, type: 'text', from, data: { text } }
    } catch (error) {
      this.#unconfirmed = { text, cid, until: Date.now() + resendWithin }
      throw error
    }
  }

  async #act<T>(path: string, body: object): Promise<T> {
    try {
      return await this.#login.request<T>(this.#path + path, { body })
    } catch (error) {
      if (hasCode(error, 'muted', 'banned')) await this.#checkRights()
      throw error
    }
  }

  /** checkRights asks the node. Only possible moderators and restricted users do, since all viewers would be too many. */
  async #checkRights(): Promise<void> {
    const { me } = this
    this.#nextCheck = Date.now() + recheckEvery * (0.5 + Math.random())
    const info = await this.#login.request<RoomInfo>(this.#path).catch(asError)
    if (me !== this.me) return
    this.#mustCheck &&= info instanceof Error && (isTemporary(info) || info.code === 'offline')
    if (info instanceof Error) {
      this.ban = banOf(info, this.now()) ?? this.ban
      if (!this.banned) this.#checkedExtras = undefined
    } else {
      this.ban = undefined
      this.muted = info.muted ?? false
      this.mutedUntil = info.muted_until
      this.muteReason = info.mute_reason
      this.isStaff = info.role === 'owner' || info.role === 'operator'
    }
    this.changed()
  }

  #checkIfDue(): void {
    const { extras } = this.feed
    const isNewStaff = extras?.extras !== this.#checkedExtras && !!extras?.staff?.includes(staffHash(this.me.id))
    const isWanted = isNewStaff || this.muted || this.banned || this.#mustCheck
    if (!isWanted || !this.me.id || Date.now() < this.#nextCheck) return
    this.#checkedExtras = extras?.extras
    void this.#checkRights()
  }

  #loggedIn(): void {
    if (this.me.id !== this.#user) {
      if (this.#user && !this.#user.startsWith('guest~')) this.userChanges++
      this.#user = this.me.id
      this.isStaff = this.muted = this.#mustCheck = false
      this.ban = this.mutedUntil = this.muteReason = this.#unconfirmed = this.#checkedExtras = undefined
    }
    this.verifying = false
    this.#nextCheck = 0
    this.#checkIfDue()
    this.emit('change')
  }

  readonly #wake = (): void => {
    if (!browser.document?.hidden && this.#failures === 0) void this.#poll()
  }

  /** followPage asks for the user again after Back has restored the page, since they may have logged out elsewhere. */
  readonly #followPage = ({ type, persisted }: PageTransitionEvent): void => {
    if (!persisted) return
    this.verifying = true
    this.#login.suspend()
    if (type === 'pageshow') this.#login.resume()
    this.emit('change')
  }

  async #poll(): Promise<void> {
    if (this.#isPolling || this.#isClosed) return
    this.#isPolling = true
    const began = Date.now()
    const { extras } = this.feed
    const problem = await this.feed.poll(!!browser.document?.hidden).then(() => undefined, asError)
    this.#isPolling = false
    if (this.#hasClosed()) return
    const { last } = this.feed
    if (problem) this.#fail(problem)
    else if (last) {
      this.#succeed(last)
      this.#nextPoll.set(browser.document?.hidden ? reportEvery : began + last.poll_ms - Date.now())
    }
    if (extras !== this.feed.extras) this.#showPin(this.feed.extras?.pin)
    this.changed()
  }

  #hasClosed(): boolean {
    return this.#isClosed
  }

  #showPin(pin: Entry | undefined): void {
    this.pinned = pin ? [pin.seq] : noPins
    if (pin) this.emit('revised', pin.seq)
  }

  /** fail backs off with jitter. A viewer never turns to a node instead, since all would do that together. */
  #fail(problem: ChatError): void {
    const isOutage = isTemporary(problem) || problem.code === 'offline'
    if (problem.title !== this.#logged && (!isOutage || !this.feed.last)) console.error(problem.title)
    this.#logged = problem.title
    this.status = isOutage ? 'offline' : 'online'
    this.feed.fail(problem)
    const pause = isOutage ? Math.min(longestRetry, firstRetry * 2 ** this.#failures++) : refusedRetry
    this.#nextPoll.set(pause * (0.5 + Math.random()))
  }

  #succeed({ time, share, cheers = [] }: Recent): void {
    // A response is up to some seconds old, so it corrects only a clock that is clearly wrong.
    if (time > this.now() || (this.status !== 'online' && this.now() - time > reportEvery)) this.clock.set(time)
    this.status = 'online'
    this.#failures = 0
    this.#checkIfDue()
    for (const second of cheers) {
      if (second.time > (this.#cheeredUntil ?? time)) this.emit('cheer', second.counts)
    }
    this.#cheeredUntil = Math.max(this.#cheeredUntil ?? time, cheers.at(-1)?.time ?? 0)
    if (this.#viewerID >= share * 2 ** 32 || Date.now() < this.#nextReport || this.isStaff) return
    this.#nextReport = Date.now() + reportEvery
    fetch(`${this.#url}/viewers/${this.#viewerID}`, { method: 'POST', credentials: 'omit' }).catch(() => {})
    if (!this.#hasProbed) warnIfUncached(`${this.#url}/recent`).catch(() => {})
    this.#hasProbed = true
  }
}
