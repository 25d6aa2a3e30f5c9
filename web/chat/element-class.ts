// The class of <madang-chat>, with its attributes and properties. docs/build/element.md describes them.
// It imports no screens, so a page can define the element before they have loaded.
import type { LinkTo } from '@madang/chat/element'
import type { Extensions } from '../ui/extensions'
import type { ElementApp } from './element'
import type { LoginSource } from './session'

const isBrowser = typeof customElements !== 'undefined'
const HTMLElement = (isBrowser ? globalThis.HTMLElement : Object) as typeof globalThis.HTMLElement

let screens: Promise<{ ElementApp: typeof ElementApp }>

export class MadangChatElement extends HTMLElement {
  static readonly observedAttributes = [
    'url',
    'room',
    'token',
    'lang',
    'save-rooms',
    'hide',
    'picture-origins',
    'theme',
  ]

  #app: ElementApp | undefined
  #login: LoginSource | undefined
  #linkTo: LinkTo | undefined
  #extensions: Extensions = {}

  constructor() {
    super()
    new MutationObserver(() => void this.#update()).observe(this, { childList: true })
    // A value that was set before this script loaded hides its accessor.
    const { login, linkTo, texts, renderers, actions } = this
    for (const name of ['login', 'linkTo', 'texts', 'renderers', 'actions']) Reflect.deleteProperty(this, name)
    this.#login = login
    this.#linkTo = linkTo
    this.#extensions = { texts, renderers, actions }
  }

  get texts(): Extensions['texts'] {
    return this.#extensions.texts
  }
  set texts(texts: Extensions['texts']) {
    this.#extend({ texts })
  }
  get renderers(): Extensions['renderers'] {
    return this.#extensions.renderers
  }
  set renderers(renderers: Extensions['renderers']) {
    this.#extend({ renderers })
  }
  get actions(): Extensions['actions'] {
    return this.#extensions.actions
  }
  set actions(actions: Extensions['actions']) {
    this.#extend({ actions })
  }

  #extend(change: Extensions): void {
    this.#extensions = { ...this.#extensions, ...change }
    void this.#update()
  }

  get login(): LoginSource | undefined {
    return this.#login
  }
  set login(source: LoginSource | null | undefined) {
    this.#login = source ?? undefined
    void this.#update()
  }

  get linkTo(): LinkTo | undefined {
    return this.#linkTo
  }
  set linkTo(linkTo: LinkTo | undefined) {
    this.#linkTo = linkTo
    void this.#update()
  }

  // logOut closes the connection, and deletes the user's drafts, unsent messages and saved rooms from the browser.
  async logOut(): Promise<void> {
    if (!this.#app) await this.#update()
    await this.#app?.logOut()
  }

  connectedCallback(): void {
    void this.#update()
  }
  disconnectedCallback(): void {
    void this.#update()
  }
  attributeChangedCallback(): void {
    void this.#update()
  }

  // Changes are applied together, at the earliest in a microtask. So an element that is only moved keeps its connection.
  async #update(): Promise<void> {
    const { ElementApp } = await screens
    this.#app ??= new ElementApp(this, () => this.#extensions)
    this.#app.update()
  }
}

// defineElement defines <madang-chat> at once, and loads its screens. On a server it does nothing.
export function defineElement(load: () => typeof screens): void {
  if (!isBrowser || customElements.get('madang-chat')) return
  screens = load()
  customElements.define('madang-chat', MadangChatElement)
}
