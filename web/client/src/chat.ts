import { noticeOf, noticePager } from './account/inbox.js'
import { inTime } from './deadline.js'
import type { Work } from './handler.js'
import { listAll, PagedList } from './pages.js'
import { keepTrying, loadPart } from './parts/load.js'
import { ChatError } from './problem.js'
import { LazyPush } from './push/push.js'
import { foundMessage } from './room/messages.js'
import { isMessage } from './room/row.js'
import { FoundMessages, messageSearch, roomSearch, userSearch } from './search.js'
import { Session } from './session.js'
import { Store } from './store.js'
import { pause } from './time.js'
import type {
  Blocks, Broadcasts, Chat, Contacts, Devices, DiskFile, FileLimits, FoundRoom, HandleOptions, Inbox, Invitations, List, Local, Message, Notice, Person,
  ProfileChange, Room, Rules, Settings, User,
} from './types/index.js'

const closingTime = 5000 // ms for messages that are still being sent

type Where = Parameters<Chat['search']>[1]

/** MadangChat is what an app sees of a chat, and what it can do there. */
export class MadangChat extends Session implements Chat {
  #isForgotten = false
  #erased: Promise<void> | undefined

  readonly local: Local = {
    get: key => this.#local?.get(key),
    set: (key, value) => { this.#local?.set(key, value) },
    remove: key => { this.#local?.remove(key) },
  }

  readonly push: LazyPush = new LazyPush({
    chat: this,
    resources: this.resources,
    connection: this.connection,
    storage: this.options.storage,
    store: new Store(this.options.storage, `madang:${this.connection.addresses.first}:`),
    namespace: () => this.namespace,
  })

  get rooms(): readonly Room[] { return this.list.joined }
  get unread(): number { return this.list.unread }
  get unsent(): number { return this.outbox.unsent }
  get refusedRooms(): readonly Room[] {
    const ids = this.outbox.items.filter(item => item.refused && isMessage(item)).map(({ room }) => room)
    return [...new Set(ids)].map(id => this.room(id))
  }

  get badge(): number { return this.list.badge }
  get blocks(): Blocks { return this.account.blocks }
  get broadcasts(): Broadcasts { return this.account.broadcasts }
  get contacts(): Contacts { return this.account.contacts }
  get devices(): Devices { return this.account.devices }
  get inbox(): Inbox { return this.account.inbox }
  get invitations(): Invitations { return this.account.invitations }
  get rules(): Rules { return this.account.rules }
  get settings(): Settings { return this.account.settings }

  now(): number {
    return this.clock.now()
  }

  room(id: string): Room {
    return this.list.get(id)
  }

  direct(user: string): Room {
    return this.list.direct(user)
  }

  create(id: string, settings: Parameters<Chat['create']>[1]): Promise<Room> {
    return this.list.create(id, settings)
  }

  find(text: string): AsyncIterable<{ id: string; name: string; members: number }> {
    const [pager, show] = roomSearch(this, text)
    return listAll(pager, row => {
      const { id, name, members } = show(row)
      return { id, name, members }
    })
  }

  findRooms(text: string): List<FoundRoom> {
    return new PagedList(this.resources, ...roomSearch(this, text))
  }

  search(words: string, where?: Where): AsyncIterable<Message> {
    return listAll(...messageSearch(this, words, where))
  }

  findMessages(words: string, where?: Where): List<Message> {
    return new FoundMessages(this.resources, ...messageSearch(this, words, where))
  }

  findUsers(text: string): List<User> {
    return new PagedList(this.resources, ...userSearch(this, text))
  }

  user(id: string): Person {
    return this.account.persons.get(id)
  }

  setProfile(change: ProfileChange): Promise<void> {
    return this.account.setProfile(change)
  }

  async setAvatar(picture: Blob | DiskFile | null): Promise<void> {
    return (await this.transfers()).setAvatar(picture)
  }

  async fileLimits(): Promise<FileLimits> {
    return (await this.transfers()).limits()
  }

  async signal(user: string, data: unknown, device?: string): Promise<void> {
    await this.calls.call('signal', { user, data, device })
  }

  notices(): AsyncIterable<Notice> {
    return listAll(noticePager(this), entry => noticeOf(entry, this.people))
  }

  handle(work: Work, options?: HandleOptions): () => void {
    let isWanted = true
    keepTrying(() => loadPart(() => import('./handler.js'), 'Handler'), ({ Handler }) => { // pages do without it
      if (!isWanted) return
      this.handler?.stop()
      this.handler = new Handler({
        calls: this.calls,
        me: () => this.me.id,
        store: () => this.store('bot'),
        report: problem => { this.report(problem) },
        work: async (entry, use = work) => {
          if (entry.from.user !== this.me.id) await use(foundMessage(entry, this), this.room(entry.room))
        },
      }, options)
      this.startHandler()
    })
    return () => {
      isWanted = false
      this.handler?.stop()
    }
  }

  call<T = any>(method: string, params?: object): Promise<T> {
    return this.calls.call<T>(method, params)
  }

  async close(): Promise<void> {
    const deadline = Date.now() + closingTime
    while (this.#isSending && Date.now() < deadline) await pause(20)
    await this.#stop()
  }

  async forget(): Promise<void> {
    await Promise.all([this.#stop(), this.erase()])
  }

  protected erase(): Promise<void> {
    return this.#erased ??= this.#erase()
  }

  async #erase(): Promise<void> {
    this.#isForgotten = true
    const emptied = this.keeper?.forget()
    this.#clearStorage()
    this.connection.addresses.forget() // also now, since a login that never answers delays the rest
    await this.connection.stop()
    await inTime('The cache', emptied).catch(() => {})
    this.#clearStorage() // a login that was under way has named the user only now
    await inTime('The vault', this.options.vault?.clear()).catch(() => {})
    await this.push.forget().catch(() => {}) // the logout has to go on
    this.connection.addresses.forget()
  }

  get #isSending(): boolean {
    const canSend = this.link !== undefined || this.status === 'connecting'
    return canSend && this.outbox.items.some(item => !item.refused)
  }

  get #local(): Store | undefined {
    return this.me.id && !this.#isForgotten ? this.store('app') : undefined
  }

  #clearStorage(): void {
    this.outbox.clear()
    for (const use of ['out', 'bot', 'app'] as const) this.store(use).clear()
  }

  #stop(): Promise<void> {
    this.end('offline', new ChatError('closed', 'This chat was closed.'))
    return this.connection.stop()
  }
}
