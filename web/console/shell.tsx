// The menu, and the screen that the address selects.
import type { FunctionComponent } from 'preact'
import { useLayoutEffect } from 'preact/hooks'
import { useUi } from '../ui/context'
import { Icon, IconButton, type IconName } from '../ui/icons'
import { showChangePassword } from '../ui/password/change-password'
import { useConsole, useTexts } from './context'
import { Page } from './parts/page'
import { NamespaceChoice, TenantGate } from './parts/tenant'
import { addressOf, type Route } from './route'
import { Clients } from './screens/clients'
import { Keys } from './screens/keys'
import { Namespace, Namespaces } from './screens/namespaces'
import { Reports } from './screens/reports'
import { Room } from './screens/room'
import { Rooms } from './screens/rooms'
import { Status } from './screens/status'
import { User } from './screens/user'
import { Users } from './screens/users'
import { Webhooks } from './screens/webhooks'
import type { Login } from './session'
import type { Texts } from './texts'

type View = FunctionComponent<{ route: Route }>

interface Screen { name: keyof Texts['screens']; icon: IconName; list: View; item?: View; isOfCluster?: boolean }

const clients: Screen = { name: 'clients', icon: 'device', list: Clients }
const screens: Screen[] = [
  { name: 'status', icon: 'pulse', list: Status, isOfCluster: true },
  clients,
  { name: 'users', icon: 'person', list: Users, item: User },
  { name: 'rooms', icon: 'bubble', list: Rooms, item: Room },
  { name: 'reports', icon: 'alert', list: Reports },
  { name: 'keys', icon: 'key', list: Keys },
  { name: 'namespaces', icon: 'globe', list: Namespaces, item: Namespace, isOfCluster: true },
  { name: 'webhooks', icon: 'link', list: Webhooks, isOfCluster: true },
]

function screensOf(login: Login, route: Route): { allowed: Screen[]; open: Screen } {
  const allowed = screens.filter(screen => login.mayOperate || !screen.isOfCluster)
  return { allowed, open: allowed.find(screen => screen.name === route.screen) ?? allowed[0] ?? clients }
}

// tenantOf returns the namespace of the open screen, unless that is the admin's own.
export function tenantOf(login: Login, route: Route): string | undefined {
  const { ns } = route.query
  return screensOf(login, route).open.isOfCluster || ns === login.namespace ? undefined : ns
}

export function Shell({ login, route, logOut }: { login: Login; route: Route; logOut: () => Promise<boolean> }) {
  const t = useTexts()
  const ui = useUi()
  const { overlay } = ui
  const { tenant } = useConsole()
  const { allowed, open } = screensOf(login, route)
  const kept = login.mayOperate ? { ns: route.query['ns'] } : {}
  const View = route.id && open.item ? open.item : open.list
  const place = `${open.name}/${route.id}`
  useLayoutEffect(() => {
    for (const dialog of overlay.dialogs.peek()) dialog.close() // a question belongs to the screen that asked it
    overlay.frame.current?.querySelector('.page')?.scrollTo(0, 0)
  }, [place])

  const leave = async () => {
    if (!await logOut()) overlay.toast(() => t.login.notEnded)
  }
  const account = (
    <>
      <span class="account wide-only">{login.mayOperate ? login.user : `${login.namespace}/${login.user}`}</span>
      <IconButton icon="key" label={ui.texts.value.changePassword} onClick={() => { void showChangePassword(ui, login.user, params => login.api.call('user.set', params)) }} />
      <IconButton icon="logOut" label={t.login.logOut} onClick={() => { void leave() }} />
    </>
  )
  const menu = (
    <nav class="screens" aria-label={t.console}>
      {allowed.map(screen => (
        <a key={screen.name} href={addressOf(screen.name, '', kept)} aria-current={screen === open ? 'page' : undefined}>
          <Icon name={screen.icon} />{t.screens[screen.name]}
        </a>
      ))}
    </nav>
  )
  const view = <View key={place} route={{ ...route, screen: open.name }} />
  return (
    <Page name={t.console} account={account} menu={menu}>
      {login.mayOperate && !open.isOfCluster && <NamespaceChoice home={login} screen={open.name} />}
      {tenant ? <TenantGate key={tenant} home={login} tenant={tenant}>{view}</TenantGate> : view}
    </Page>
  )
}
