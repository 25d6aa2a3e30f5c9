import { inTime } from '../deadline.js'
import { browser } from '../globals.js'
import { contentOf, isItem, isUploading, keyOf, type Item } from '../item.js'
import { asError, ChatError, hasCode, isTemporary } from '../problem.js'
import type { Node } from '../request.js'
import type { Store } from '../store.js'
import type { Attachment, MessageFile } from '../types/index.js'
import type { Host } from './host.js'
import { checkLimits, limitsOf } from './limits.js'
import { Resumable } from './resumable.js'
import { transfer } from './transfer.js'
import type { Keeper } from './vault.js'

const mostFailures = 5 // in a row while the connection lasts; then the user decides
const tabDelay = 500 // ms until the writes of another tab can be read

/** Upload takes the files of one item to the node. Then it gives their ids to the outbox, which sends the message. */
export class Upload {
  readonly #stop = new AbortController()
  readonly #store: Store
  readonly #key: string
  readonly #isShared: boolean // the storage has the item, so other tabs may send or discard it
  readonly #prepared: Promise<void>
  readonly #resumable: Resumable
  #sending = 0 // It is the index of the file that goes up.
  #isClaimed = false
  #setRunning: (isRunning: boolean) => void = () => {}

  constructor(readonly host: Host, readonly node: Node, readonly vault: Keeper, readonly item: Item) {
    this.#store = host.store('out')
    this.#key = keyOf(item)
    this.#isShared = !item.local || this.#store.get(this.#key) !== undefined
    this.#resumable = new Resumable(host, node, {
      room: () => item.room,
      get: () => item.upload?.index === this.#sending ? item.upload.id : undefined,
      set: id => { if (this.#merge()) this.#save({ upload: id ? { id, index: this.#sending } : undefined }) },
    })
    this.#prepared = item.local ? this.#keep(item.local) : this.#restore()
  }

  /** prefix names the store that had the item when the upload began. */
  get prefix(): string {
    return this.#store.prefix
  }

  /** isStored reports whether that store still has the item. */
  get isStored(): boolean {
    return !this.#store.isMissing(this.#key)
  }

  /** claim reports whether the caller must call run. */
  claim(): boolean {
    const { refused, problem } = this.item
    if (refused && problem?.code === 'not_found') this.#dropIDs()
    if (this.#isClaimed || refused || !isUploading(this.item)) return false
    this.#isClaimed = true
    return true
  }

  /**
   * run returns when the files are uploaded, or the item is refused or gone. It calls setRunning with false while it waits for a timer
   * or another tab, and with true afterwards.
   */
  async run(setRunning: (isRunning: boolean) => void): Promise<void> {
    this.#setRunning = setRunning
    try {
      await this.#prepared
      await this.#uploadInOneTab()
    } catch (error) {
      if (this.#merge()) this.#save({ refused: true, problem: asError(error) })
    }
    this.#isClaimed = false
  }

  stop(): void {
    this.#stop.abort()
  }

  /** remove ends the upload and deletes its files. It also deletes the stored item, which the outbox keeps for a previous user. */
  remove(): void {
    this.stop()
    this.#resumable.cancel()
    this.#store.remove(this.#key)
    this.#prepared.then(() => this.vault.remove(this.#key)).catch(() => {}) // the next start removes an orphan
  }

  get #files(): readonly MessageFile[] {
    return this.item.files ?? []
  }

  /** keep stores the files, unless the app's vault has them already. If that fails, the upload goes on with those that the app has given. */
  async #keep(attachments: readonly Attachment[]): Promise<void> {
    if (this.host.options.vault && await this.#kept()) return
    try {
      await inTime('The vault', this.vault.set(this.#key, attachments))
    } catch (error) {
      this.host.report(new ChatError('not_saved', `A restart would lose an unsent file: ${asError(error).title}`))
    }
  }

  #kept(): Promise<readonly Attachment[] | undefined> {
    return inTime('The vault', this.vault.get(this.#key)).catch(() => undefined)
  }

  async #restore(): Promise<void> {
    this.item.local = await this.#kept()
    this.host.outbox.reports.changed(this.item)
  }

  /** dropIDs makes a retry upload all files again. The node deletes a file that no message has claimed within a day. */
  #dropIDs(): void {
    const files = this.#files.map(file => ({ ...file, progress: 0 }))
    for (const file of files) delete file.id
    if (this.#files.some(({ id }) => id)) this.#save({ files, upload: undefined })
  }

  /** uploadInOneTab lets one tab at a time upload, where the browser grants locks. */
  async #uploadInOneTab(): Promise<void> {
    const locks = browser.navigator?.locks
    if (!locks) return this.#uploadAll()
    const name = this.#store.prefix + this.#key
    let upload: Promise<void> | undefined
    // A frame whose storage is blocked has the API, but the browser rejects each request without calling back.
    const wasFree = await locks.request(name, { ifAvailable: true }, lock => lock !== null && (upload = this.#uploadAll()).then(() => true))
      .catch(() => (upload ?? this.#uploadAll()).then(() => true))
    if (wasFree) return
    this.#setRunning(false)
    await locks.request(name, { signal: this.#stop.signal }, () => {
      this.#setRunning(true)
      return this.#uploadAll()
    })
  }

  async #uploadAll(): Promise<void> {
    const stored = this.#store.get(this.#key)
    if (isItem(this.#key, stored)) this.item.upload ??= stored.upload // Another tab may have begun it.
    let failures = 0
    while (this.#merge() && isUploading(this.item)) {
      const { losses } = this.host.resources
      const { offset } = this.#resumable
      try {
        await this.#uploadNext()
        failures = 0
      } catch (thrown) {
        const error = asError(thrown)
        const hasAdvanced = error.code === 'offline' && this.#resumable.offset > offset
        const isCounted = !hasAdvanced && !hasCode(thrown, 'rate_limited', 'suspended') && losses === this.host.resources.losses
        failures = isCounted ? failures + 1 : 0
        if (!mayRepeat(error) || failures >= mostFailures) throw error
        await this.#pause(error.retryAfter ? error.retryAfter * 1000 : 500 * 2 ** failures)
      }
    }
  }

  async #uploadNext(): Promise<void> {
    const limits = await limitsOf(this.host) // it also waits for a connection, and so for a valid token
    const local = await this.#attachments()
    if (!this.#merge()) return
    const index = this.#files.findIndex(({ id }) => !id)
    const file = this.#files[index]
    const attachment = local?.[index]
    if (!file) return
    if (!attachment) throw new ChatError('file_lost', `This device no longer has ${file.name}. Discard the message, and send it again.`)
    this.#sending = index
    if (!this.item.upload) checkLimits(limits, this.#files) // The quota may already count a file whose response was lost.

    const progress = (bytes: number) => {
      if (this.#files[index]?.id) return
      this.item.files = this.#replace(index, { ...file, progress: Math.min(1, bytes / (file.size || 1)) })
      this.host.outbox.reports.changed(this.item)
    }
    const wanted = { room: this.item.room, name: file.name, attachment, signal: this.#stop.signal, progress }
    const stored = await transfer(this.host, this.node, { ...wanted, resumable: this.#resumable })
    this.item.upload = undefined
    if (this.#merge() && !this.#files[index]?.id) this.#save({ files: this.#replace(index, { ...stored, progress: 1 }) })
  }

  /** attachments looks twice, because another tab may be storing the files now, or may just have sent them. */
  async #attachments(): Promise<readonly Attachment[] | undefined> {
    const { local } = this.item
    if (local?.every(({ data }) => data instanceof Blob)) return local
    if (local) return await this.#kept() ?? local // the system may have emptied the cache directory of the original
    await this.#pause(tabDelay)
    await this.#restore()
    return this.item.local
  }

  /**
   * merge takes over what other tabs have uploaded, and reports whether the item is still wanted. The first id of a file stays,
   * so that all tabs send the same bytes and the broker stores one message.
   */
  #merge(): boolean {
    const { outbox } = this.host
    if (this.#stop.signal.aborted || outbox.ended || !outbox.items.includes(this.item)) return false
    if (!this.#isShared) return true
    if (this.#store.isMissing(this.#key)) {
      outbox.discard(this.item)
      return false
    }
    const stored = this.#store.get(this.#key)
    if (!isItem(this.#key, stored)) return true // the read has failed
    const files = this.#files.map((own, i) => stored.files?.[i]?.id && !own.id ? stored.files[i] : own)
    if (files.some((file, i) => file !== this.#files[i])) this.#save({ files })
    return true
  }

  #replace(index: number, file: MessageFile): MessageFile[] {
    return this.#files.map((old, i) => i === index ? file : old)
  }

  #save(change: Partial<Item>): void {
    const item = Object.assign(this.item, change)
    item.payload = JSON.stringify({ ...contentOf(item), files: isUploading(item) ? undefined : this.#files.map(({ id }) => id) })
    this.host.outbox.update(item)
  }

  /** pause ends early when the upload stops. */
  #pause(ms: number): Promise<void> {
    const { signal } = this.#stop
    if (signal.aborted) return Promise.resolve()
    this.#setRunning(false)
    return new Promise(resolve => {
      const end = () => {
        clearTimeout(timer)
        signal.removeEventListener('abort', end)
        this.#setRunning(true)
        resolve()
      }
      const timer = setTimeout(end, ms)
      signal.addEventListener('abort', end)
    })
  }
}

/** mayRepeat reports whether an upload is repeated without the user. The connection replaces an ended token meanwhile. */
function mayRepeat(error: ChatError): boolean {
  return error.code !== 'storage_full' && (isTemporary(error) || hasCode(error, 'offline', 'token_expired', 'unauthenticated'))
}
