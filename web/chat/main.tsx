// The chat page of a node. It owns the window: its title, its address and all keys.
import { effect } from '@preact/signals'
import { render } from 'preact'
import { followPasswordLink } from '../ui/password/link'
import { workerAddress } from '../ui/worker-address'
import { App } from './app'
import { AppState } from './context'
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

const app = new AppState({ url, scope: '', mayFocus: () => true }, new HashRoute(), window, workerAddress())

effect(() => { document.documentElement.lang = app.texts.value.code })
followPasswordLink(app.ui, (user, password) => app.session.enter(user, password), () => {
  app.session.resume()
  render(<App app={app} onUnread={showUnread} />, document.body.appendChild(document.createElement('main')))
})
