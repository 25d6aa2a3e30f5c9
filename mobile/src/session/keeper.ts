import { ChatError, register, type Chat, type Problem } from '@madang/chat'
import { storedLogin } from '@madang/chat/login'
import type { Phone } from '../phone'
import type { PictureCache } from '../picture-cache'
import type { Registration, Session } from './context'
import { inTime } from './deadline'
import { readKeys, writeKeys, type DeviceLogin, type Keys } from './keys'
import { endLogin, eraseUser, expired, hasExpired, issuerLogin, loggedOutByApp, passwordLogin, problemOf, renewed, revoked } from './logins'
import { Navigation } from './navigation'
import { clearNotifications, Visit } from './visit'

export interface State extends Pick<Session, 'status' | 'problem' | 'isPushOn'> {
  readonly chat: Chat | undefined
  readonly pictures?: PictureCache | undefined
}

const starting: State = { status: 'starting', problem: undefined, isPushOn: false, chat: undefined }
const notLoggedIn = new ChatError('unauthenticated', 'Nobody is logged in. Log in first.')
const issuer = 'The server of the app'
const unread: Keys = { logouts: [] }
const keepers = new WeakMap<Phone, Keeper>()

/** keeperOf returns the one keeper of a phone. So a <Madang> that mounts again waits until the last one has closed the database. */
export function keeperOf(phone: Phone): Keeper {
  const keeper = keepers.get(phone) ?? new Keeper(phone)
  keepers.set(phone, keeper)
  return keeper
}

/**
 * Keeper decides who is logged in on a phone. Its changes of key store and database run one after the other, in a queue.
 * Requests stay outside that queue, so a bad network never delays a start or a logout.
 */
export class Keeper {
  readonly navigation = new Navigation()
  #state = starting
  #keys = unread
  #logoutCalls = 0
  #visit: Visit | undefined
  #lastURL: string | undefined // of the node that the last chat has used
  #rotate: ((last?: DeviceLogin, url?: string) => Promise<DeviceLogin | null>) | undefined // renews the login of the visit
  #queue: Promise<unknown> = Promise.resolve()
  #stopListening: (() => void)[] | undefined // set while it runs
  #retryStart: (() => Promise<void>) | undefined
  readonly #mounts = new Set<(problem: Problem) => void>()
  readonly #listeners = new Set<() => void>()

  constructor(readonly phone: Phone) {}

  readonly state = (): State => this.#state

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener)
    return () => { this.#listeners.delete(listener) }
  }

  /** mount runs the session until the returned function is called. The second mount of StrictMode starts nothing again. */
  mount(onProblem: (problem: Problem) => void): () => void {
    const settle = () => { this.#inBackground(this.#enqueue(() => this.#startOrStop())) }
    this.#mounts.add(onProblem)
    settle()
    return () => {
      this.#mounts.delete(onProblem)
      settle()
    }
  }

  readonly logIn = async (user = '', password = ''): Promise<void> => {
    const logoutCalls = this.#logoutCalls
    const login = this.phone.login ? await issuerLogin(this.phone) : await passwordLogin({ ...this.phone, url: this.#url }, user, password)
    if (!login) throw notLoggedIn
    if (logoutCalls !== this.#logoutCalls) { // the logout came later, so it counts
      await endLogin(this.#url, login)
      throw notLoggedIn
    }
    await this.#enqueue(() => this.#adopt(login))
  }

  readonly register = async ({ user, password, name, token }: Registration): Promise<void> => {
    if (this.phone.login) throw new ChatError('unsupported', 'This app has its own accounts. Register there.')
    await register(this.#url, { user, password, ...name && { name }, ...token && { token } })
    await this.logIn(user, password)
  }

  readonly logOut = async (): Promise<void> => {
    this.#retryStart = undefined
    this.#logoutCalls++
    await this.#enqueue(async () => {
      if (this.#keys === unread) this.#keys = await readKeys(this.phone)
      await this.#erase({ isLoginAlive: true })
    })
    await this.#finishLogouts()
  }

  readonly deleteAccount = async (password?: string): Promise<void> => {
    const phone = { ...this.phone, url: this.#url }
    const visit = this.#visit
    if (!visit) throw notLoggedIn
    const proof = password !== undefined && !phone.login && await passwordLogin(phone, visit.user, password)
    try {
      await eraseUser(phone.url, proof || await inTime(issuer, this.#nextLogin(visit)))
    } catch (error) {
      if (proof) await endLogin(phone.url, proof)
      throw error
    }
    // The connection may have reported the end first. The user needs no reason for it.
    await this.#enqueue(async () => { if (!this.#visit || this.#visit === visit) await this.#erase({ isLoginAlive: false }) })
  }

  readonly enablePush = async (): Promise<boolean> => {
    const isPushOn = await this.phone.enablePush()
    this.#set({ isPushOn })
    if (isPushOn) await this.#visit?.refreshPush()
    return isPushOn
  }

  async #startOrStop(): Promise<void> {
    const { lifecycle } = this.phone
    if (this.#mounts.size > 0 && !this.#stopListening) {
      this.#stopListening = [
        lifecycle.onForeground(isInForeground => {
          if (isInForeground) this.#wake()
          else this.#inBackground(this.#visit?.pause())
        }),
        lifecycle.onNetwork(() => { if (lifecycle.isInForeground()) this.#wake() }),
      ]
      await this.#start()
    } else if (this.#mounts.size === 0 && this.#stopListening) {
      for (const stop of this.#stopListening) stop()
      this.#stopListening = this.#retryStart = undefined
      await this.#detach(starting)?.close()
    }
  }

  async #start(): Promise<void> {
    try {
      this.#keys = await readKeys(this.phone)
      const { login, isErasing } = this.#keys
      if (login) this.#visit = await Visit.open(this.phone, login.user)
      // The keychain of iOS outlives an uninstall, but the database does not.
      if (isErasing || (login && this.#visit?.device !== login.device)) await this.#erase({ isLoginAlive: true, status: 'starting' })
      if (this.#visit) this.#connect(this.#visit)
      else if (this.phone.login) void this.#askIssuer()
      else this.#set({ status: 'logged-out', problem: undefined })
      this.#inBackground(this.#finishLogouts())
    } catch (thrown) { // a locked key store or a full disk; nothing is deleted
      this.#retryStartAtWake()
      await this.#detach({ status: 'logged-out', problem: problemOf(thrown, 'storage') })?.close()
    }
  }

  /** askIssuer logs in the user of the app's own accounts, if there is one. */
  async #askIssuer(): Promise<void> {
    try {
      await inTime(issuer, this.logIn())
    } catch (thrown) {
      if (this.#visit || !this.#stopListening) return
      if (thrown !== notLoggedIn) this.#retryStart = () => this.#askIssuer()
      this.#set({ status: 'logged-out', problem: thrown === notLoggedIn ? undefined : problemOf(thrown, 'offline') })
    }
  }

  #wake(): void {
    const retry = this.#retryStart
    this.#retryStart = undefined
    this.#inBackground(retry?.())
    this.#visit?.resume()
    this.#checkPush()
    this.#inBackground(this.#finishLogouts())
  }

  /** checkPush notices a permission that the user has changed in the system's settings. */
  #checkPush(): void {
    if (!this.#visit) return
    this.phone.notifications?.token().then(token => {
      if (this.#state.isPushOn !== (token !== null)) this.#set({ isPushOn: token !== null })
    }, () => {}) // the push service is out of reach, and the next wake asks again
  }

  /** adopt makes a new login the phone's. The saved data stays only if it is the same user's. */
  async #adopt(login: DeviceLogin): Promise<void> {
    this.#retryStart = undefined
    const status = this.#visit ? 'starting' : this.#state.status // a login form stays, and can show a failure
    if (this.#keys === unread) this.#keys = await readKeys(this.phone).catch(() => unread) // a value that stays unreadable is replaced
    try {
      if (this.#keys.isErasing || (this.#keys.owner ?? login.user) !== login.user) await this.#erase({ isLoginAlive: true, status })
      await this.#detach({ status })?.close()
      const replaced = this.#keys.login?.device === login.device ? undefined : this.#keys.login
      const visit = this.#visit = await Visit.open(this.phone, login.user)
      visit.setDevice(login.device)
      await this.#keep({ owner: login.user, login, logouts: this.#keys.logouts.concat(replaced ?? []) })
      if (this.#stopListening) this.#connect(visit, login)
      else await this.#detach(starting)?.close()
    } catch (thrown) {
      await this.#detach({ status: 'logged-out' })?.close()
      throw problemOf(thrown, 'storage')
    }
    this.#inBackground(this.#finishLogouts())
  }

  /** url is the node that has answered last. */
  get #url(): string {
    return this.#state.chat?.url ?? this.#lastURL ?? this.phone.url
  }

  /** connect renews a stored login first. The library would take the refusal of an old token for the end of the login. */
  #connect(visit: Visit, fresh?: DeviceLogin): void {
    this.#rotate = storedLogin<DeviceLogin>(this.phone.url, {
      load: () => this.#visit === visit && this.#keys.login ? { ...this.#keys.login, token: '' } : null,
      save: login => this.#enqueue(async () => {
        if (this.#visit !== visit) return
        const keys = { ...this.#keys, login }
        await writeKeys(this.phone, keys) // first, because the use of an unsaved secret would outdate the saved one
        this.#keys = keys
      }),
      onSaveError: thrown => { this.#report(problemOf(thrown, 'storage')) },
    })
    const chat = visit.connect({
      navigation: this.navigation,
      login: async () => {
        const login = fresh ?? await this.#nextLogin(visit)
        fresh = undefined
        return login
      },
      refused: problem => { this.#whileOpen(visit, () => this.#refused(problem)) },
      report: problem => { this.#report(problem) },
    })
    this.#set({ status: 'logged-in', problem: undefined, chat, pictures: visit.pictures })
    this.#checkPush()
  }

  /** nextLogin returns a new token of the visit's user. If the app's issuer names nobody or another user, the visit ends. */
  async #nextLogin(visit: Visit): Promise<DeviceLogin> {
    const last = this.#visit === visit ? this.#keys.login : undefined
    if (!last) throw notLoggedIn
    if (!this.phone.login) return (last.renewal ? await this.#rotate?.(undefined, this.#url) : await renewed(this.#url, last)) ?? Promise.reject(notLoggedIn)
    const login = await issuerLogin(this.phone, last)
    if (login?.user === visit.user) {
      this.#whileOpen(visit, () => this.#keep({ ...this.#keys, login }))
      return login
    }
    this.#whileOpen(visit, async () => {
      if (login) return this.#adopt(login)
      await this.#erase({ isLoginAlive: true, problem: loggedOutByApp })
      this.#inBackground(this.#finishLogouts())
    })
    throw loggedOutByApp
  }

  /** refused deletes the data only after a revocation, as of a stolen phone. A wrong clock or key causes the same code. */
  async #refused(problem: Problem): Promise<void> {
    const { login } = this.#keys
    const isExpired = !!login && hasExpired(login, (this.#state.chat ?? Date).now())
    // The broker's reason helps with a token of the app's issuer. For a renewal secret it names no single cause.
    if (problem.isRevoked) return this.#erase({ isLoginAlive: false, problem: this.phone.login ? problem : revoked })
    await this.#detach({ status: 'logged-out', problem: isExpired ? expired : problem })?.close()
    if (this.phone.login) this.#retryStartAtWake()
    else await this.#keep({ ...this.#keys, login: undefined })
  }

  #retryStartAtWake(): void {
    this.#retryStart = () => this.#enqueue(async () => { if (this.#stopListening && !this.#visit) await this.#start() })
  }

  /** erase deletes the owner's data. It records that intent first, so the next start finishes it after a crash. */
  async #erase({ isLoginAlive, problem, status = 'logged-out' }: { isLoginAlive: boolean; problem?: Problem; status?: State['status'] }): Promise<void> {
    const { owner, login } = this.#keys
    const logouts = this.#keys.logouts.concat(isLoginAlive && login ? login : [])
    const visit = this.#detach({ status, problem })
    this.navigation.dropTap()
    if (owner === undefined) return
    try {
      await this.#keep({ owner, isErasing: true, logouts })
    } finally { // without the database, the next start discards a secret that is still there
      await (visit ?? await Visit.open(this.phone, owner)).erase()
    }
    await this.#keep({ logouts })
  }

  async #finishLogouts(): Promise<void> {
    for (const login of this.#keys.logouts) {
      if (!await endLogin(this.#url, login)) continue
      if (!this.#keys.login) await clearNotifications(this.phone) // pushes have come until now
      await this.#enqueue(() => this.#keep({ ...this.#keys, logouts: this.#keys.logouts.filter(({ device }) => device !== login.device) }))
    }
  }

  /** detach takes the chat from the screens, and returns the visit to the caller, who ends it. */
  #detach(state: Partial<State>): Visit | undefined {
    const visit = this.#visit
    this.#visit = undefined
    this.#lastURL = this.#url
    this.#set({ ...state, chat: undefined, pictures: undefined })
    return visit
  }

  async #keep(keys: Keys): Promise<void> {
    this.#keys = keys
    await writeKeys(this.phone, keys)
  }

  #enqueue(change: () => Promise<void>): Promise<void> {
    const done = this.#queue.then(change)
    this.#queue = done.catch(() => {})
    return done
  }

  #whileOpen(visit: Visit, change: () => Promise<void>): void {
    this.#inBackground(this.#enqueue(async () => { if (this.#visit === visit) await change() }))
  }

  #inBackground(work: Promise<void> | undefined): void {
    work?.catch((thrown: unknown) => { this.#report(problemOf(thrown, 'storage')) })
  }

  #report(problem: Problem): void {
    for (const onProblem of this.#mounts) onProblem(problem)
  }

  #set(change: Partial<State>): void {
    this.#state = { ...this.#state, ...change }
    for (const listener of this.#listeners) listener()
  }
}
