// The login of an admin. It only reads from the node, so it works without a majority.
import { ChatError, endsLogin, hasCode } from '@madang/chat/api'
import { signal } from '@preact/signals'
import { keepInTab, keptInTab } from '../ui/memory'
import { noteLogout } from '../ui/sign-on/logout'
import { Api, isRefusedLogin, isToken, type Token } from './api'
import { joinChatLogin, type ChatLogin } from './chat-login'
import { readNodeTime } from './clock'
import type { Console } from './context'
import { Polls } from './poll'
import { explain, type Texts } from './texts'

export interface Login extends Console {
  user: string
  mayOperate: boolean // only admins of the default namespace see nodes, namespaces and webhooks
}

export class Session {
  readonly login = signal<Login | null>(null)
  readonly isResuming = signal(true)
  readonly problem = signal<((t: Texts) => string) | null>(null)
  readonly anonymous: Api
  private readonly base: string
  private readonly tokenKey: string
  private readonly issuedKey: string // set while the token is one that the console got for a password or by single sign-on
  private chatLogin: ChatLogin | undefined // set while the console uses the login of the chat page

  constructor(private readonly url: string) {
    this.base = `${url}/api/v1`
    this.tokenKey = `${url}:console-token`
    this.issuedKey = `${url}:console-issued`
    this.anonymous = new Api(this.base, '')
    // The browser can restore this page after a logout on a second page.
    addEventListener('pagehide', ({ persisted }) => { if (persisted) this.suspend() })
    addEventListener('pageshow', ({ persisted }) => { if (persisted) void this.resume() })
  }

  private suspend(): void {
    this.leaveChatLogin()
    this.isResuming.value = true
    this.login.value = null
  }

  // resume continues the login of this tab after a reload, or else that of the chat page.
  async resume(): Promise<void> {
    await readNodeTime()
    const token = keptInTab(this.tokenKey)
    if (!token) this.chatLogin = joinChatLogin(this.url, () => { this.end() })
    const found = token ?? this.chatLogin?.token
    if (found) await this.attempt(() => this.open(found), t => t.login.ended)
    if (!this.login.value) this.leaveChatLogin()
    this.isResuming.value = false
  }

  enterWithPassword(user: string, password: string): Promise<void> {
    return this.attempt(async () => {
      const { token } = await this.anonymous.call('login', { user, password })
      await this.open(token)
      keepInTab(this.issuedKey, 'true')
    }, t => t.login.wrongPassword)
  }

  // useIssued stores the token of a single sign-on for resume.
  useIssued(token: string): void {
    keepInTab(this.tokenKey, token)
    keepInTab(this.issuedKey, 'true')
  }

  enterWithToken(token: string): Promise<void> {
    return this.attempt(() => this.open(token), t => t.login.wrongToken)
  }

  // logOut forgets the token at once. It returns false if the node could not end it. A pasted token stays valid for its other uses.
  async logOut(): Promise<boolean> {
    noteLogout()
    if (this.chatLogin) return this.logOutOfChat(this.chatLogin)
    const token = keptInTab(this.issuedKey) && keptInTab(this.tokenKey)
    this.forget()
    return !token || await new Api(this.base, token).call('logout', {}).then(() => true, isRefusedLogin)
  }

  // logOutOfChat ends the login for the chat page too, since a reload would otherwise enter again.
  // That page then opens, finds the login revoked, and deletes the rooms and drafts that it has saved.
  private async logOutOfChat({ token, shared }: ChatLogin): Promise<boolean> {
    this.chatLogin = undefined
    this.forget()
    this.isResuming.value = true
    const hasEnded = await new Api(this.base, token).call('logout', {}).then(() => true, isRefusedLogin)
    shared.announceLogout()
    if (hasEnded) location.assign(`${this.url}/chat/`)
    else shared.drop()
    shared.close()
    this.isResuming.value = false
    return hasEnded
  }

  private leaveChatLogin(): void {
    this.chatLogin?.shared.close()
    this.chatLogin = undefined
  }

  private async open(token: Token): Promise<void> {
    if (typeof token === 'string' && !isToken(token)) throw new ChatError('unauthenticated', '')
    const api: Api = new Api(this.base, token, () => { if (this.login.value?.api === api) this.end() })
    const { user, namespace, admin } = await api.call('whoami', {})
    if (!admin) throw new NotAdmin(user)
    const mayOperate = await api.call('cluster.status', {}).then(() => true, (error: unknown) => !hasCode(error, 'forbidden'))
    if (typeof token === 'string') keepInTab(this.tokenKey, token)
    else if (!this.chatLogin) return // another tab has logged out meanwhile
    this.login.value = { api, user, namespace, mayOperate, polls: new Polls(), isReadOnly: false }
  }

  private async attempt(enter: () => Promise<void>, refusal: (t: Texts) => string): Promise<void> {
    this.problem.value = null
    try {
      await enter()
    } catch (error) {
      if (error instanceof NotAdmin) this.problem.value = t => t.login.notAdmin(error.message)
      else if (isRefusedLogin(error)) this.problem.value = refusal
      else this.problem.value = t => hasCode(error, 'offline') ? t.failures.offline : explain(error, t)
      if (error instanceof NotAdmin) noteLogout() // single sign-on then offers another account
      if (error instanceof NotAdmin || endsLogin(error)) this.forget()
    }
  }

  private end(): void {
    this.forget()
    this.problem.value = t => t.login.ended
  }

  private forget(): void {
    this.leaveChatLogin()
    keepInTab(this.tokenKey, null)
    keepInTab(this.issuedKey, null)
    this.login.value = null
  }
}

// The message of NotAdmin is the name of the user.
class NotAdmin extends Error {}
