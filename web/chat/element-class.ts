// The class of <madang-chat>, with its attributes and properties. docs/build/element.md describes them.
// It imports no screens, so a page can define the element before they have loaded.
import type { LinkTo } from '@madang/chat/element'
import type { Extensions } from '../ui/extensions'
import type { LoginSource } from './host-login'

export const isBrowser = typeof customElements !== 'undefined'
const HTMLElement = (isBrowser ? globalThis.HTMLElement : Object) as typeof globalThis.HTMLElement

// ElementScreens fill one element.
export interface ElementScreens {
  // update applies the attributes and properties. isNewLogin says that the page has set login since the last update.
  update(isNewLogin: boolean): void
  logOut(): Promise<void>
  stop(): void
}

type Layout = 'messenger' | 'live'
type LoadedLayout = Promise<new (host: MadangChatElement, extensions: () => Extensions) => ElementScreens>
type Layouts = Partial<Record<Layout, () => LoadedLayout>>

const layouts: Layouts = {}
const connected = new Set<MadangChatElement>()
const properties = ['login', 'linkTo', 'texts', 'renderers', 'actions', 'emotes', 'viewerTypes', 'at']
const lacksMessenger = '<madang-chat> has only the live layout. Set layout="live", or load the whole element.'

export class MadangChatElement extends HTMLElement {
  static readonly observedAttributes = [
    'url',
    'room',
    'token',
    'lang',
    'save-rooms',
    'hide',
    'features',
    'picture-origins',
    'theme',
    'layout',
    'cdn',
    'host',
    'overlay',
  ]

  // addLayouts lets a second script of the page add the layouts that the first one lacks.
  static addLayouts(more: Layouts): void {
    Object.assign(layouts, { ...more, ...layouts })
    for (const element of connected) void element.#update()
  }

  #app: ElementScreens | undefined
  #layout: Layout | undefined // It is the layout of the app.
  #isNewLogin = false
  #at: number | undefined
  #login: LoginSource | undefined
  #linkTo: LinkTo | undefined
  #extensions: Extensions = {}

  constructor() {
    super()
    new MutationObserver(() => void this.#update()).observe(this, { childList: true })
    // A value that was set before this script loaded hides its accessor.
    const { login, linkTo, texts, renderers, actions, emotes, viewerTypes, at } = this
    for (const name of properties) Reflect.deleteProperty(this, name)
    this.#at = at
    this.#login = login
    this.#linkTo = linkTo
    this.#extensions = { texts, renderers, actions, emotes, viewerTypes }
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
  get emotes(): Extensions['emotes'] {
    return this.#extensions.emotes
  }
  set emotes(emotes: Extensions['emotes']) {
    this.#extend({ emotes })
  }
  get viewerTypes(): Extensions['viewerTypes'] {
    return this.#extensions.viewerTypes
  }
  set viewerTypes(viewerTypes: Extensions['viewerTypes']) {
    this.#extend({ viewerTypes })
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
    this.#isNewLogin = true
    void this.#update()
  }

  get at(): number | undefined {
    return this.#at
  }
  set at(time: number | null | undefined) {
    this.#at = time ?? undefined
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
    connected.add(this)
    void this.#update()
  }
  disconnectedCallback(): void {
    connected.delete(this)
    void this.#update()
  }
  attributeChangedCallback(): void {
    void this.#update()
  }

  // Changes are applied together, at the earliest in a microtask. So an element that is only moved keeps its connection.
  async #update(): Promise<void> {
    const wanted = () => (this.getAttribute('layout') === 'live' ? 'live' : 'messenger')
    const layout = wanted()
    const App = await layouts[layout]?.()
    if (layout !== wanted()) return // The change of the attribute has begun another update.
    if (layout !== this.#layout) {
      this.#app?.stop()
      this.#app = undefined
      if (!App && this.isConnected) console.warn(lacksMessenger)
    }
    this.#layout = layout
    this.#app ??= App && new App(this, () => this.#extensions)
    this.#app?.update(this.#isNewLogin)
    this.#isNewLogin = false
  }
}

// defineElement defines <madang-chat> at once. An element loads the screens of its layout. On a server it does nothing.
export function defineElement(own: Layouts): void {
  if (!isBrowser) return
  const defined = customElements.get('madang-chat') as Partial<typeof MadangChatElement> | undefined
  if (defined) {
    defined.addLayouts?.(own)
    return
  }
  MadangChatElement.addLayouts(own)
  customElements.define('madang-chat', MadangChatElement)
}
