// The chat page of a node. It owns the window: its title, its address and all keys.
import { keepTrying, loadPart } from '@madang/chat/parts'
import { effect, signal } from '@preact/signals'
import { render } from 'preact'
import { followPasswordLink } from '../ui/password/link'
import { followSignOn } from '../ui/sign-on'
import { workerAddress } from '../ui/worker-address'
import { App } from './app'
import { AppState } from './context'
import type { Messenger } from './messenger'
import { HashRoute } from '../ui/route'
import type { Unread } from './unread'
import '../ui/styles/base.css'
import './styles/index.css'
import './styles/window.css'

// The page is one level below the API, also if a proxy serves both under a longer path.
const url = new URL('..', location.href).href.replace(/\/$/, '')

function showUnread({ badge }: Unread): void {
  document.title = badge ? `(${badge}) Madang` : 'Madang'
  if ('setAppBadge' in navigator) navigator.setAppBadge(badge).catch(() => undefined) // only an installed page has a badge
}

// The messenger is nearly half of the page, and loads while a new user fills in the login form.
const messenger = signal<typeof Messenger>()
keepTrying(() => loadPart(() => import('./messenger'), 'Messenger'), part => { messenger.value = part.Messenger })

const Page = () => <App app={app} messenger={messenger.value} onUnread={showUnread} />

const worker = workerAddress()
const app = new AppState({ url, scope: '', mayFocus: () => true }, new HashRoute(), window, worker)
app.host.configure({ features: ['voice', 'forward'] })

// The worker saves the page for later starts. Its downloads wait for the first connection, which they would slow down.
// Plain http has no workers, and a private window may refuse them.
effect(() => {
  const chat = app.session.chat.value
  const stop = chat?.on('change', () => {
    if (chat.status !== 'online') return
    stop?.()
    if ('serviceWorker' in navigator) navigator.serviceWorker.register(worker as string).catch(() => undefined)
  })
  return stop
})

effect(() => { document.documentElement.lang = app.texts.value.code })
void app.saved.load().then(() => {
  followSignOn(url, login => { app.session.enterWith(login) }, () => {
    followPasswordLink(app.ui, (user, password) => app.session.enter(user, password), () => {
      if (!app.session.isAlive) app.session.resume() // another tab may have logged in meanwhile
      render(<Page />, document.body.appendChild(document.createElement('main')))
    })
  })
})
