// The chat page of a node. It owns the window: its title, its address and all keys.
import { effect } from '@preact/signals'
import { render } from 'preact'
import { App } from './app'
import { AppState } from './context'
import { HashRoute } from './route'
import '../ui/styles/base.css'
import './styles/index.css'
import './styles/window.css'

// The page is one level below the API, also if a proxy serves both under a longer path.
const url = new URL('..', location.href).href.replace(/\/$/, '')
const app = new AppState({ url, scope: '', mayFocus: () => true }, new HashRoute(), window)

effect(() => { document.documentElement.lang = app.texts.value.code })
app.session.resume()
render(
  <App app={app} onUnread={({ badge }) => { document.title = badge ? `(${badge}) Madang` : 'Madang' }} />,
  document.body.appendChild(document.createElement('main')),
)
