// The state of one chat app. The page has one instance, and so has each <madang-chat>.
import type { PushOptions } from '@madang/chat'
import { computed, type ReadonlySignal } from '@preact/signals'
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import { Ui, type Place } from '../ui/context'
import { explainCause } from '../ui/texts/causes'
import { allTranslations } from '../ui/texts/translations'
import { Host } from './host'
import { Notifier } from './notify'
import type { Route } from '../ui/route'
import { SavedRooms } from '../ui/saved-rooms'
import { ChatSession } from './session'
import { withPageTexts, type Texts } from './texts'

export class AppState {
  readonly host = new Host()
  readonly ui: Ui
  readonly saved: SavedRooms
  readonly session: ChatSession
  readonly notifier: Notifier
  readonly texts: ReadonlySignal<Texts>

  // The app's shortcuts listen to keys, which is the window or the shadow root.
  constructor(place: Place, readonly route: Route, readonly keys: EventTarget, worker?: PushOptions['worker']) {
    this.ui = new Ui(place, allTranslations, explainCause)
    this.ui.findPicture = this.host.findPicture
    this.ui.overlay.route = route
    this.saved = new SavedRooms(place.scope)
    this.session = new ChatSession(this.ui, route, this.saved)
    this.texts = computed(() => withPageTexts(this.ui.texts.value))
    this.notifier = new Notifier(route, this.texts, worker)
  }
}

export const AppContext = createContext<AppState | null>(null)

export function useApp(): AppState {
  const app = useContext(AppContext)
  if (!app) throw new Error('This component must be inside an App.')
  return app
}

export const useTexts = (): Texts => useApp().texts.value
