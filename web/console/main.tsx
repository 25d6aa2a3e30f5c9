// The console: the login, or the screens of an admin.
import { render } from 'preact'
import { useLayoutEffect, useMemo } from 'preact/hooks'
import { Frame } from '../ui/frame'
import { followSignOn } from '../ui/sign-on'
import { ConsoleContext, type Console } from './context'
import { LogIn } from './login'
import { newUi } from './parts/page'
import { useRoute } from './route'
import { Session } from './session'
import { Shell, tenantOf } from './shell'

const ui = newUi('../')
const session = new Session(ui.place.url)

function App() {
  const login = session.login.value
  const route = useRoute()
  const tenant = login && tenantOf(login, route)
  // The dialogs are outside of the shell, and must act in the same namespace as the screen.
  const context = useMemo((): Console | null => {
    if (!login || !tenant) return login
    const { api, polls, mayOperate } = login
    return { api: api.inTenant(tenant), polls, mayOperate, namespace: tenant, tenant, isReadOnly: false }
  }, [login, tenant])
  useLayoutEffect(() => { ui.overlay.clear() }, [context])
  if (session.isResuming.value) return null
  return (
    <ConsoleContext.Provider value={context}>
      <Frame ui={ui} chat={null}>
        {login ? <Shell login={login} route={route} logOut={() => session.logOut()} /> : <LogIn session={session} />}
      </Frame>
    </ConsoleContext.Provider>
  )
}

render(<App />, document.body)
followSignOn(ui.place.url, ({ token }) => { session.useIssued(token) }, () => { void session.resume() })
