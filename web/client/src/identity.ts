import type { Link } from './link.js'
import { ownerOf } from './token.js'
import type { Login } from './types/index.js'

/**
 * State says how sure a session is of its user.
 *
 *     claimed ──broker names a user──▶ confirmed
 *        │                                ▲
 *        └──a start without a user──▶ guest
 *
 * Each change of the user leads back to claimed.
 */
type State =
  /** Only the app or a token has named the user, or nobody has. owners has the users of the tokens since then. */
  | { name: 'claimed'; owners: ReadonlySet<string>; token?: undefined }
  /** The broker has accepted this token, but has named no user for it. */
  | { name: 'guest'; owners: ReadonlySet<string>; token: string | undefined }
  /** The broker has named the user. token is the last one that it has accepted for them. */
  | { name: 'confirmed'; token: string | undefined }

interface CurrentUser {
  exists(): boolean
  /** is takes a name that may have a namespace. */
  is(user: string): boolean
}

/** Identity decides whether a login or a connection belongs to the user whose data the session has. */
export class Identity {
  /** True while another person may be looking at a page that the browser has restored. Screens then show nothing. */
  isVerifying = false
  #state: State = { name: 'claimed', owners: new Set() }
  #appUser: string | undefined // The app has given this name last. The broker may have another id for it.
  #unnamedLink: Link | undefined

  constructor(
    private readonly user: CurrentUser,
    appUser: string | undefined,
  ) {
    this.#appUser = appUser
  }

  /** mayCorrect is true if another id from the broker would only be its id for the one name that the app has given. */
  get mayCorrect(): boolean {
    return this.#state.name !== 'confirmed' && this.#state.owners.size === 1
  }

  /** changeFor returns the user to whom the app changes with a login: '' after a logout, undefined for no change. */
  changeFor(login: Login | null, hasCallback: boolean): string | undefined {
    if (!login) return hasCallback && (this.#appUser || this.#state.token) ? '' : undefined
    return login.user && login.user !== this.#appUser ? login.user : undefined
  }

  /** isKnown reports whether the broker has already accepted this token for the user. */
  isKnown({ token }: Login): boolean {
    return token === this.#state.token
  }

  /** mayBeOther reports whether only the broker can say that a login belongs to the user. */
  mayBeOther(login: Login | null | undefined): boolean {
    return !!login && this.user.exists() && !this.isKnown(login) && !this.user.is(ownerOf(login))
  }

  /** mayUse is false for a connection whose user the broker must still name. */
  mayUse(link: Link | undefined): boolean {
    return link !== this.#unnamedLink
  }

  changedUser(): void {
    this.#state = { name: 'claimed', owners: new Set() }
  }

  /** loggedIn follows the change that changeFor has returned. */
  loggedIn(login: Login | null): void {
    const state = this.#state
    this.#appUser = login?.user
    if (login && state.name !== 'confirmed')
      this.#state = { ...state, owners: new Set([...state.owners, ownerOf(login)]) }
  }

  /** asking blocks a connection until the broker has answered who its user is. */
  asking(link: Link): void {
    this.#unnamedLink = link
  }

  answered(): void {
    this.#unnamedLink = undefined
  }

  confirmed(): void {
    this.#state = { name: 'confirmed', token: this.#state.token }
  }

  /** started takes the token with which a connection has completed its start. */
  started(token: string | undefined): void {
    const state = this.#state
    this.#state = state.name === 'confirmed' ? { ...state, token } : { name: 'guest', owners: state.owners, token }
  }
}
