// The visitor's login and connection. Neither exists before the first message, unless the site has identified the visitor.
import { connect, logOut, type Chat, type Draft, type Room, type TextDraft } from '@madang/chat'
import { signal } from '@preact/signals'
import { forget, keep, kept } from '../../ui/memory'
import { claimsOf } from '../../ui/token'
import { talkPrefix, type VisitorLogin } from '../wire'
import { desk, isEndedLogin, logInVisitor, url } from './desk'

export const scope = `support:${url}:${desk}:`
const loginKey = `${scope}login`
const writtenKey = `${scope}written`
const renewBelow = 29 * 86_400_000 // a token lasts 30 days, so a returning visitor renews it once a day

export interface Connection { chat: Chat; room: Room; login?: VisitorLogin }

// unconnected returns a chat that never logs in and opens no socket. The composer needs its room before the first message.
function unconnected(): Connection {
  const chat = connect({ url, login: () => new Promise(() => undefined) })
  void chat.pause()
  return { chat, room: chat.room(talkPrefix) }
}

function storedLogin(text = kept(loginKey)): VisitorLogin | undefined {
  try {
    const login = JSON.parse(text ?? 'null') as VisitorLogin | null
    return login?.token && login.room ? login : undefined
  } catch {
    return undefined // a damaged value counts as none
  }
}

export class Visit {
  readonly connection = signal(unconnected())
  readonly held = signal<readonly (Draft | TextDraft)[]>([]) // messages that wait for the conversation
  readonly problem = signal<unknown>(undefined)              // why there is no conversation
  readonly hasWritten = signal(kept(writtenKey) !== null)
  readonly stored = signal(kept(loginKey))                   // the anonymous login, as JSON
  page = ''
  // From a mail. Its login is not stored, or a stranger's link would replace this browser's own conversation.
  linkToken: string | undefined
  private identity: string | undefined
  private turn = 0 // rises when the visitor changes, so that a late answer for the last one is dropped
  private isStarting = false
  private isAnonymous = false // the last connection with a login had no identity

  // isMailed reports whether the login is that of a mail, which must not set the visitor's address.
  get isMailed(): boolean { return claimsOf(this.linkToken ?? '')?.get('dev') === 'mail~' }

  // node is the address of the node that has answered last.
  get node(): string { return this.connection.peek().chat.url }

  // restore takes the login that the site has kept, if this frame has lost its own.
  restore(text: string): void {
    const login = storedLogin(text)
    if (!login || storedLogin()) return
    this.store(login)
    this.markWritten()
  }

  // identify continues with the user whom the site has signed, or without an identity with this browser's anonymous visitor.
  identify(identity: string | undefined): void {
    if (identity !== this.identity) {
      this.identity = identity
      this.turn++
      this.isStarting = false
      this.problem.value = undefined
      if (identity) void this.start(true)
    }
    const login = identity ?? this.connection.value.login ? undefined : storedLogin()
    if (!login) return
    this.adopt(login)
    if (login.expires_at < Date.now() + renewBelow) this.renew(login).catch(() => undefined) // the old token still serves
  }

  // reset ends the login, and removes all that this browser has of the visitor.
  reset(): void {
    const { chat, login } = this.connection.value
    const stored = storedLogin()
    void chat.forget()
    if (login) logOut(this.node, login).catch(() => undefined)
    if (stored && stored.token !== login?.token) {
      void connect({ url, user: `${stored.namespace}/${stored.user}`, login: () => new Promise(() => undefined) }).forget()
      logOut(this.node, stored).catch(() => undefined)
    }
    forget(scope)
    this.stored.value = null
    this.turn++
    this.isStarting = this.hasWritten.value = false
    this.identity = this.problem.value = undefined
    this.held.value = []
    this.connection.value = unconnected()
  }

  // send leaves out mentions, which the broker refuses from visitors.
  send(written: Draft | TextDraft): { key: string } {
    const draft = { ...written, ...!written.type && this.page && { meta: { page: this.page } } }
    delete draft.mentions
    const { chat, room, login } = this.connection.value
    const isGone = chat.status === 'logged-out' || (chat.status === 'online' && !room.role && !room.messages.length)
    if (login && !isGone && !this.isStarting && !this.held.value.length) return this.deliver(draft)
    this.held.value = [...this.held.value, draft]
    void this.start()
    return { key: '' }
  }

  // start gets a conversation and sends the held messages. It also replaces a conversation that was erased.
  async start(isNewIdentity = false): Promise<void> {
    if (this.isStarting) return
    const { turn } = this
    this.isStarting = true
    this.problem.value = undefined
    // The desk ends the anonymous login of a conversation that the customer keeps. An open chat would then delete its unsent messages.
    const wasAnonymous = isNewIdentity && this.isAnonymous
    if (wasAnonymous) void this.connection.value.chat.close()
    try {
      const login = await this.logIn(isNewIdentity)
      if (turn !== this.turn) return
      if (!isNewIdentity || wasAnonymous || login.user !== this.connection.value.login?.user) this.adopt(login)
      for (const draft of this.held.value) this.deliver(draft)
      this.held.value = []
    } catch (error) {
      if (turn !== this.turn) return
      if (isNewIdentity) this.replace(unconnected()) // the last user's conversation must not stay
      if (this.identity && isEndedLogin(error)) console.error('Madang: the desk has refused the identity.', error)
      this.problem.value = error
    }
    this.isStarting = false
  }

  private async logIn(isNewIdentity: boolean): Promise<VisitorLogin> {
    if (this.linkToken) return logInVisitor(this.node, { token: this.linkToken })
    const { identity } = this
    const current = isNewIdentity ? undefined : this.connection.value.login
    const last = identity ? current : storedLogin() ?? current // another tab may have written first
    try {
      if (last) return await logInVisitor(this.node, { token: last.token })
    } catch (error) {
      if (!isEndedLogin(error)) throw error
    }
    return identity ? this.logInCustomer(identity) : logInVisitor(this.node, {})
  }

  // logInCustomer offers the desk this browser's anonymous conversation. The customer keeps it if it is still going on.
  private async logInCustomer(identity: string): Promise<VisitorLogin> {
    const anonymous = storedLogin()
    if (!anonymous) return logInVisitor(this.node, { identity })
    let login: VisitorLogin
    try {
      login = await logInVisitor(this.node, { identity, token: anonymous.token })
      if (login.user !== anonymous.user) return login
    } catch (error) {
      if (!isEndedLogin(error)) throw error
      login = await logInVisitor(this.node, { identity }) // it fails too, unless the token was the cause
    }
    this.store(undefined)
    return login
  }

  private async renew(last: VisitorLogin, node = this.node): Promise<VisitorLogin> {
    const login = await logInVisitor(node, { token: last.token })
    if (storedLogin()?.user === login.user) this.store(login)
    return login
  }

  private adopt(login: VisitorLogin): void {
    this.isAnonymous = !this.identity && !this.linkToken
    if (this.isAnonymous) this.store(login)
    const named = (next: VisitorLogin) => ({ ...next, user: `${next.namespace}/${next.user}` })
    const chat = connect({ url, user: named(login).user, login: async (last, node) => named(last ? await this.renew({ ...login, token: last.token }, node) : login) })
    this.replace({ chat, room: chat.room(login.room), login })
  }

  private replace(next: Connection): void {
    void this.connection.value.chat.close()
    this.connection.value = next
  }

  private store(login: VisitorLogin | undefined): void {
    const text = login ? JSON.stringify(login) : null
    keep(loginKey, text)
    this.stored.value = text
  }

  private markWritten(): void {
    keep(writtenKey, 'yes')
    this.hasWritten.value = true
  }

  private deliver(draft: Draft | TextDraft): { key: string } {
    this.markWritten()
    return this.connection.value.room.send(draft)
  }
}
