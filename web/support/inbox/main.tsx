// The inbox of a desk's operators.
import './texts' // first, because the tables of both languages compress better side by side
import { effect } from '@preact/signals'
import { render } from 'preact'
import { followPasswordLink } from '../../ui/password/link'
import { followSignOn } from '../../ui/sign-on'
import '../../ui/styles/base.css'
import './styles/index.css'
import { App } from './app'
import { AppState } from './context'

// The page is two levels below the API, also if a proxy serves both under a longer path.
const app = new AppState(new URL('../..', location.href).href.replace(/\/$/, ''))

effect(() => { document.documentElement.lang = app.texts.value.code })
followSignOn(app.ui.place.url, login => { app.enterWith(login) }, () => {
  followPasswordLink(app.ui, (user, password) => app.logIn(user, password), () => {
    if (!app.session.isAlive) app.resume()
    render(<App app={app} />, document.body.appendChild(document.createElement('main')))
  })
})
