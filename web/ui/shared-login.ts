// The login that the form has made. All tabs of a browser share it, except on the board and on a node for development.
// Its renewal secret rotates, and the use of an outdated one ends the login. So a tab looks for a newer copy before it renews,
// and passes on what it gets. localStorage never has the token: a new tab gets it from an open tab, or renews.
import type { Login } from '@madang/chat'
import { storedLogin } from '@madang/chat/login'
import { keep, keepInTab, kept, keptInTab } from './memory'

// TabLogin has the same id in all its copies.
export interface TabLogin extends Login { id?: string; renewal_expires_at?: number }

// A note to other tabs has a copy of a login, or one of the two other fields.
type Note = Partial<TabLogin> & { started?: TabLogin; ended?: string }

interface OtherTabs { loggedIn(login: TabLogin): void; loggedOut(): void; replaced?(): void }

const answerTime = 250 // ms

// parse returns null for a guest, and undefined if the text is no login.
function parse(text: string | null): TabLogin | null | undefined {
  try {
    const login = JSON.parse(text ?? '') as Partial<TabLogin> | null
    return login === null || typeof login.token === 'string' ? login as TabLogin | null : undefined
  } catch {
    return undefined
  }
}

export class SharedLogin {
  current: TabLogin | null = null
  private isInTab = false
  private channel: BroadcastChannel | undefined
  private releaseLock: (() => void) | undefined

  // A page gets no notes while it is in the back-forward cache, so it may have missed a logout.
  private readonly checkRestored = ({ persisted }: PageTransitionEvent): void => {
    if (!persisted || !this.current || this.isCurrent(this.stored())) return
    this.current = null
    this.others?.replaced?.()
  }

  constructor(private readonly url: string, private readonly key: string, private readonly others?: OtherTabs) {
    this.channel = new BroadcastChannel(`madang-chat:${this.key}`)
    this.channel.onmessage = ({ data }: MessageEvent<Note>) => { this.receive(data) }
    addEventListener('pageshow', this.checkRestored)
    const closed = new Promise<void>(resolve => { this.releaseLock = resolve })
    if ('locks' in navigator) navigator.locks.request(this.lockName, { mode: 'shared' }, () => closed).catch(() => undefined)
  }

  // stored returns the login of this tab or else of the browser: null for a guest, and undefined before a login.
  stored(): TabLogin | null | undefined { return parse(keptInTab(this.key) ?? kept(this.key)) }

  // begin stores a login, or null for a guest. A login without an id is new, and other tabs are notified of it.
  begin(login: TabLogin | null, isInTab: boolean): void {
    this.current = login && { id: crypto.getRandomValues(new Uint32Array(2)).join(), ...login }
    this.isInTab = isInTab || !login
    keepInTab(this.key, null)
    this.store()
    if (!this.isInTab && !login?.id) this.channel?.postMessage({ started: this.current })
  }

  // drop deletes the stored login, unless another tab has replaced it.
  drop(): void {
    if (this.isCurrent(parse(kept(this.key)))) keep(this.key, null)
    keepInTab(this.key, null)
    this.current = null
  }

  announceLogout(): void {
    if (this.current) this.channel?.postMessage({ ended: this.current.id })
  }

  // source returns the option login of connect. It never returns a login that begins later.
  source(): (last?: Login, url?: string) => Promise<Login | null> {
    const first = this.current
    return storedLogin<TabLogin>(this.url, {
      load: () => {
        this.adopt(parse(kept(this.key)))
        return this.isCurrent(first) ? this.current : null
      },
      save: next => {
        this.current = next
        this.store()
        this.announce()
      },
      sync: async () => {
        this.announce()
        const answered = new Promise(resolve => setTimeout(resolve, answerTime))
        if (this.isInTab || await Promise.race([this.mayHaveOtherTabs(), answered])) await answered
      },
    })
  }

  close(): void {
    removeEventListener('pageshow', this.checkRestored)
    this.channel?.close()
    this.channel = undefined
    this.releaseLock?.()
  }

  private get lockName(): string { return `madang-chat:${this.key}` }

  // mayHaveOtherTabs counts the holders of a lock that each tab takes. Plain http has no locks.
  private async mayHaveOtherTabs(): Promise<boolean> {
    const locks = 'locks' in navigator ? await navigator.locks.query().catch(() => undefined) : undefined
    return locks?.held?.filter(({ name }) => name === this.lockName).length !== 1
  }

  private receive(note: Note): void {
    if (note.started) this.others?.loggedIn(note.started)
    if (!this.current?.id) return
    if (note.ended === this.current.id) this.others?.loggedOut()
    else if (this.isCurrent(note) && isBetter(this.current, note)) this.announce()
    else this.adopt(note)
  }

  private adopt(copy: Note | null | undefined): void {
    if (!this.current || !this.isCurrent(copy) || !isBetter(copy, this.current)) return
    this.current = copy
    if (this.isInTab) this.store() // a shared login is stored by the tab that has renewed it
  }

  private isCurrent(copy: Note | null | undefined): copy is TabLogin { return this.current !== null && this.current.id === copy?.id }

  private announce(): void {
    if (this.current) this.channel?.postMessage(this.current)
  }

  private store(): void {
    if (this.isInTab) keepInTab(this.key, JSON.stringify(this.current))
    else keep(this.key, JSON.stringify({ ...this.current, token: '' }))
  }
}

// isBetter reports whether a copy of a login is newer than another, or has the token that the other lacks.
function isBetter(copy: Login, other: Login): boolean {
  return copy.expires_at === other.expires_at ? !!copy.token && !other.token : copy.expires_at > other.expires_at
}
