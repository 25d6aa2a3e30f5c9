// The chat app inside <madang-chat>, in a page of any framework.
import type { ChatElement, Feature, Part } from '@madang/chat/element'
import { render } from 'preact'
import { preferredLanguage } from '../ui/context'
import type { Extensions } from '../ui/extensions'
import { App } from './app'
import { Messenger } from './messenger'
import { AppState } from './context'
import { givenLogin, lostLogin, nodeOf, tokenLogin, type LoginSource } from './host-login'
import { divideInput } from './input'
import { Palette } from './palette'
import { Route } from '../ui/route'
import { shadowOf, watchUse } from './shadow'
import styles from './styles/index.css?inline'
import { identityOf, subjectOf } from '../ui/token'
import type { Unread } from './unread'

export class ElementApp {
  readonly #host: ChatElement
  readonly #root: ShadowRoot
  readonly #extensions: () => Extensions
  #app: AppState | undefined
  #listeners: AbortController | undefined
  #identity: LoginSource | string | undefined // the source of the running session; '' for the login form
  #usedToken: string | null = null
  #language: string | undefined               // the attribute lang as it was last applied
  #savesRooms = false                         // the attribute save-rooms at the start of the app
  #isReading = false                          // the app waits for its saved rooms

  constructor(host: ChatElement, extensions: () => Extensions) {
    this.#host = host
    this.#root = shadowOf(host, styles)
    this.#extensions = extensions
  }

  async logOut(): Promise<void> { await this.#app?.session.leave() }

  // update applies the attributes and properties of the element.
  update(): void {
    const url = nodeOf(this.#host)
    const hasChanged = this.#app?.ui.place.url !== url || this.#savesRooms !== this.#host.hasAttribute('save-rooms')
    if (!this.#host.isConnected || hasChanged) this.stop()
    if (!this.#host.isConnected) return
    const app = this.#app ??= this.#start(url)
    if (this.#isReading) return
    app.route.onlyRoom.value = this.#host.getAttribute('room') ?? ''
    if (this.#language !== this.#host.lang) app.ui.language.value = this.#host.lang || preferredLanguage()
    this.#language = this.#host.lang
    app.ui.extensions.value = this.#extensions()
    app.host.pictureOrigins.value = this.#host.getAttribute('picture-origins')
    app.route.hostLinks.value = this.#host.linkTo
    const wordsOf = (name: string) => (this.#host.getAttribute(name) ?? '').split(/[\s,]+/)
    app.host.configure({ hide: wordsOf('hide') as Part[], features: wordsOf('features') as Feature[], slots: [...this.#host.children].map(({ slot }) => slot) })
    this.#updateSession(app)
    render(<><App app={app} messenger={Messenger} onUnread={this.#reportUnread} /><Palette /></>, this.#root)
  }

  #start(url: string): AppState {
    this.#listeners = new AbortController()
    const mayFocus = watchUse(this.#host, this.#listeners.signal)
    divideInput(this.#root, this.#listeners.signal)
    const app = new AppState({ url, scope: `${url}:`, mayFocus }, new Route(`${url}/chat/`), this.#root)
    this.#isReading = this.#savesRooms = this.#host.hasAttribute('save-rooms')
    if (this.#savesRooms) void this.#readRooms(app)
    return app
  }

  async #readRooms(app: AppState): Promise<void> {
    await app.saved.load()
    if (this.#app !== app) return
    this.#isReading = false
    this.update()
  }

  stop(): void {
    if (!this.#app) return
    render(null, this.#root)
    this.#listeners?.abort()
    this.#app.session.close()
    this.#app = this.#identity = this.#language = undefined
  }

  // A newer token of the same user keeps the session; the library asks for it before the old one ends.
  #updateSession({ session, route }: AppState): void {
    const { token, identity, isLost } = givenLogin(this.#host)
    if (isLost && this.#identity === undefined) console.error(lostLogin)
    const canRevive = token !== null && token !== this.#usedToken && !session.isAlive
    this.#usedToken = token
    if (identity === this.#identity && !canRevive) return
    if (this.#identity !== undefined && identity !== this.#identity) route.go('')
    const hadLogin = !!this.#identity && this.#identity !== identityOf('')
    if (hadLogin && !token && !this.#host.login) session.forgetTraces() // The page has taken its user's login away.
    this.#identity = identity
    if (this.#host.login) session.host(this.#host.login)
    else if (token === null) session.resume()
    else session.host(token ? () => tokenLogin(this.#usedToken) : null, subjectOf(token), subjectOf(token) && identityOf(token))
  }

  readonly #reportUnread = (detail: Unread): void => {
    this.#host.dispatchEvent(new CustomEvent('madang-unread', { detail, bubbles: true, composed: true }))
  }
}
