// Who uses the app, and the connection of that user.
import { connect, logIn, logOut, renew, type Chat, type Login, type Problem } from '@madang/chat'
import { signal } from '@preact/signals'
import type { Ui } from './context'
import { keepInTab, keptInTab } from './memory'
import type { Route } from './route'
import type { SavedRooms } from './saved-rooms'
import { SharedLogin, type TabLogin } from './shared-login'
import { noteLogout } from './sign-on/logout'

const sharedLogin = 'shared' // in the saved rooms, the name of the login that the form has stored for all tabs

export class Session {
  readonly chat = signal<Chat | null>(null)
  readonly isGuest = signal(false)
  readonly isTrial = signal(false)  // on a node for development, where a name is enough and each tab has its own login
  readonly isHosted = signal(false) // the host page supplies the logins, so the app has no login form and no logout
  isBorrowed = false                // the chat belongs to the host page, whose other parts use it too
  private isClosed = false
  private lastChat: Chat | undefined // it still knows its user after the host has taken the token away
  protected hostedUser = ''          // as the host's login names them, also if the node has not accepted it
  protected readonly login: SharedLogin
  protected readonly url: string
  private readonly trialKey: string

  constructor(protected readonly ui: Ui, protected readonly route: Route, protected readonly saved?: SavedRooms) {
    this.url = ui.place.url
    this.trialKey = `${ui.place.scope}trial`
    this.login = new SharedLogin(this.url, `${ui.place.scope}login`, {
      loggedIn: login => { if (!this.isAlive && !this.isHosted.value) this.start(login) },
      loggedOut: () => { void this.forgetUser() },
      replaced: () => {
        this.route.go('')
        this.resume()
      },
    })
  }

  get isAlive(): boolean { return this.chat.value !== null && this.chat.value.status !== 'logged-out' }

  // token is the current token of the form's login, for HTTP requests that the library does not make.
  get token(): string { return this.login.current?.token ?? '' }

  // resume continues with the stored login, if there is one.
  resume(): void {
    void this.disconnect()
    this.isHosted.value = false
    const stored = this.login.stored()
    const hasEnded = stored === undefined || Date.now() >= (stored?.renewal_expires_at ?? Infinity)
    if (hasEnded && this.saved?.owner?.login === sharedLogin) void this.saved.forget()
    if (stored !== undefined) this.start(stored, keptInTab(this.trialKey) !== null)
  }

  async enter(user: string, password: string): Promise<void> { this.start(await logIn(this.url, user, password)) }

  enterWith(login: Login): void { this.start(login) }

  // askAndLeave lets the user decide if the logout would delete a message.
  async askAndLeave(): Promise<void> {
    const unsent = this.chat.value?.unsent
    const t = this.ui.texts.value
    if (!unsent || await this.ui.overlay.ask(t.logoutDropsUnsent(unsent), t.logOutAnyway)) await this.leave()
  }

  // leave logs out in all tabs that share the login.
  async leave(): Promise<void> {
    const ended = this.login.current
    this.login.announceLogout()
    if (ended) noteLogout()
    await this.forgetUser()
    if (ended) await this.revoke(ended).catch(() => undefined) // without a connection the login ends by itself
  }

  private async revoke(login: Login): Promise<void> {
    const node = this.ui.node.value
    await logOut(node, login.token ? login : await renew(node, login))
  }

  // close ends the connection for good. The stored login stays.
  close(): void {
    this.isClosed = true
    this.ui.drafts.close()
    this.login.close()
    void this.disconnect().then(() => this.saved?.close())
  }

  // start connects as the user whose login is given, or as a guest. It does nothing if the answer to a form came too late.
  protected start(first: TabLogin | null, isTrial = false): Chat | undefined {
    if (this.isClosed || this.isHosted.value) return undefined
    void this.disconnect()
    this.hostedUser = ''
    this.login.begin(first, isTrial)
    keepInTab(this.trialKey, isTrial ? 'yes' : null)
    this.isTrial.value = isTrial
    this.isGuest.value = first === null
    const known = first && { user: first.user, ...this.saved?.optionsFor(isTrial ? '' : sharedLogin) }
    const chat = connect({ url: this.url, login: this.login.source(), ...known })
    chat.on('problem', problem => { if (chat.status === 'logged-out' && this.chat.value === chat) this.endLogin(problem) })
    this.use(chat)
    return chat
  }

  protected use(chat: Chat): void {
    chat.on('change', () => { if (this.chat.value === chat) this.ui.node.value = chat.url })
    this.followUser(chat)
    this.ui.clock = chat
    this.chat.value = chat
  }

  // followUser closes the room and the dialogs of a user whom another has replaced. It returns a function that stops.
  protected followUser(chat: Chat): () => void {
    let { userChanges } = chat
    return chat.on('change', () => {
      if (this.chat.value !== chat) return
      const isOther = userChanges !== chat.userChanges
      userChanges = chat.userChanges
      if (isOther || chat.verifying) this.ui.overlay.clear()
      if (!isOther) return
      this.route.go('')
      this.ui.drafts.emoji = ''
    })
  }

  // endLogin drops a login that the node has refused, and its saved rooms. A revocation before its expiry deletes the user's
  // drafts and unsent messages too. Otherwise they stay for the next login.
  private endLogin({ isRevoked }: Problem): void {
    const login = this.login.current
    this.login.drop()
    void this.saved?.forget()
    if (!login || !isRevoked || this.ui.clock.now() >= (login.renewal_expires_at ?? 0)) return
    this.route.go('')
    void this.clearStorage(login.user)
  }

  protected async disconnect(): Promise<void> {
    const old = this.chat.value
    this.lastChat = old ?? this.lastChat
    this.chat.value = null
    this.ui.overlay.clear()
    await old?.close()
  }

  // forgetUser closes the connection and deletes what the browser has stored for the user.
  private async forgetUser(): Promise<void> {
    const chat = this.chat.value ?? this.lastChat
    const user = this.login.current?.user ?? this.hostedUser
    if (!this.isHosted.value) {
      this.login.drop()
      keepInTab(this.trialKey, null)
    }
    this.isTrial.value = false
    this.route.go('')
    if (chat?.me.id) this.ui.drafts.clear(chat.me.id)
    await Promise.all([this.saved?.forget(), chat?.forget(), user && this.clearStorage(user), this.disconnect()])
  }

  // clearStorage deletes the drafts and unsent messages of a user. A chat that could not log in does not know its user,
  // so another chat names them. That one ends before it connects.
  private async clearStorage(user: string): Promise<void> {
    this.ui.drafts.clear(user.split('/').at(-1) ?? '')
    await connect({ url: this.url, login: () => Promise.resolve({ user, token: '', expires_at: 0 }) }).forget()
  }
}
