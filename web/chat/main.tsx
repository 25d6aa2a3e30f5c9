// The chat page of a node. It owns the window: its title, its address and all keys.
import { effect } from '@preact/signals'
import { render } from 'preact'
import { App } from './app'
import { AppState } from './context'
import { HashRoute } from './route'
import type { Unread } from './unread'
import '../ui/styles/base.css'
import './styles/index.css'
import './styles/window.css'

// The page is one level below the API, also if a proxy serves both under a longer path.
const url = new URL('..', location.href).href.replace(/\/$/, '')

// The content policy allows one Trusted Types policy. It is created at once and yields only this address.
interface TrustedTypes { createPolicy(name: string, rules: { createScriptURL(): string }): { createScriptURL(input: string): object } }
const worker = './worker.js'
const policy = (window as { trustedTypes?: TrustedTypes }).trustedTypes?.createPolicy('madang-worker', { createScriptURL: () => worker })
const workerAddress = policy?.createScriptURL(worker) ?? worker

function showUnread({ badge }: Unread): void {
  document.title = badge ? `(${badge}) Madang` : 'Madang'
  if ('setAppBadge' in navigator) navigator.setAppBadge(badge).catch(() => undefined) // only an installed page has a badge
}

const app = new AppState({ url, scope: '', mayFocus: () => true }, new HashRoute(), window, workerAddress)

effect(() => { document.documentElement.lang = app.texts.value.code })
app.session.resume()
render(<App app={app} onUnread={showUnread} />, document.body.appendChild(document.createElement('main')))
