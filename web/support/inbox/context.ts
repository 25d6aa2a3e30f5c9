// The state of the page, and the hooks through which components get it.
import type { Login } from '@madang/chat'
import { computed } from '@preact/signals'
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import { Ui } from '../../ui/context'
import { keep, kept } from '../../ui/memory'
import { HashRoute } from '../../ui/route'
import { Session } from '../../ui/session'
import { workerAddress } from '../../ui/worker-address'
import { explainCause } from '../../ui/texts/causes'
import type { Desk } from './desk'
import { translationOf, withInboxTexts, type Texts } from './texts'

const scope = 'inbox:'
const deskKey = `${scope}desk` // the namespace of the last login
const wantedDesk = () => new URLSearchParams(location.search).get('desk') ?? kept(deskKey) ?? ''

export class AppState {
  readonly ui: Ui
  readonly session: Session
  readonly route = new HashRoute()
  readonly worker = workerAddress()
  readonly texts = computed(() => withInboxTexts(this.ui.texts.value))
  namespace = wantedDesk()

  constructor(url: string) {
    this.ui = new Ui({ url, scope, mayFocus: () => true }, translationOf, explainCause)
    this.ui.overlay.route = this.route
    this.session = new Session(this.ui, this.route)
  }

  // resume continues with the stored login, unless the address names another desk.
  resume(): void {
    this.namespace = wantedDesk() // a failed single sign-on has restored the address
    if (this.namespace !== kept(deskKey)) return
    this.shortenAddress()
    this.session.resume()
  }

  // logIn takes a user of the known desk, or NAMESPACE/USER.
  async logIn(typed: string, password: string): Promise<void> {
    const user = typed.includes('/') ? typed : `${this.namespace}/${typed}`
    await this.session.enter(user, password)
    this.rememberDesk(user)
  }

  enterWith(login: Login): void {
    this.session.enterWith(login)
    this.rememberDesk(login.user)
  }

  private rememberDesk(user: string): void {
    this.namespace = user.slice(0, user.indexOf('/'))
    keep(deskKey, this.namespace)
    this.shortenAddress()
  }

  // A tap on a notification reuses a tab only if their addresses are equal up to the #.
  private shortenAddress(): void { history.replaceState(null, '', location.pathname + location.hash) }
}

export const AppContext = createContext<AppState | null>(null)
export const DeskContext = createContext<Desk | null>(null)

function required<T>(value: T | null): T {
  if (!value) throw new Error('This component must be inside the App.')
  return value
}

export const useApp = (): AppState => required(useContext(AppContext))
export const useDesk = (): Desk => required(useContext(DeskContext))
export const useTexts = (): Texts => useApp().texts.value
