// The console: the login, or the screens of an admin.
import { render } from 'preact'
import { useLayoutEffect } from 'preact/hooks'
import { Frame } from '../ui/frame'
import { followSignOn } from '../ui/sign-on'
import { ConsoleContext } from './context'
import { LogIn } from './login'
import { newUi } from './parts/page'
import { Session } from './session'
import { Shell } from './shell'

const ui = newUi('../')
const session = new Session(ui.place.url)

function App() {
  const login = session.login.value
  useLayoutEffect(() => { ui.overlay.clear() }, [login])
  if (session.isResuming.value) return null
  return (
    <ConsoleContext.Provider value={login}>
      <Frame ui={ui} chat={null}>
        {login ? <Shell login={login} logOut={() => session.logOut()} /> : <LogIn session={session} />}
      </Frame>
    </ConsoleContext.Provider>
  )
}

render(<App />, document.body)
followSignOn(ui.place.url, ({ token }) => { session.useIssued(token) }, () => { void session.resume() })
