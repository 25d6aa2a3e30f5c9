// The page: the login, or the bar of screens beside the chosen screen.
import type { Chat } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useEffect, useLayoutEffect, useMemo } from 'preact/hooks'
import { Frame } from '../../ui/frame'
import { Icon, type IconName } from '../../ui/icons'
import { useValue } from '../../ui/live'
import { Mark } from '../../ui/mark'
import { explain } from '../../ui/texts'
import { deskRoom } from '../wire'
import { AccountButton } from './account'
import { useAlerts } from './alerts'
import { CannedScreen } from './canned'
import { AppContext, DeskContext, useApp, useTexts, type AppState } from './context'
import { Conversation } from './conversation'
import { conversationOf, Desk } from './desk'
import { FiguresScreen } from './figures'
import { Lists } from './lists'
import { LogIn } from './login'
import { SettingsScreen } from './settings'

export function App({ app }: { app: AppState }) {
  const chat = app.session.chat.value
  return (
    <AppContext.Provider value={app}>
      <Frame ui={app.ui} chat={chat}>{chat ? <Gate key={chat} chat={chat} /> : <LogIn hasEnded={false} />}</Frame>
    </AppContext.Provider>
  )
}

// Gate lets the members of the desk in. An admin joins by opening the page.
function Gate({ chat }: { chat: Chat }) {
  const { session, ui } = useApp()
  const t = useTexts()
  const status = useValue(chat, c => c?.status)
  const isMember = useValue(chat.room(deskRoom), room => room?.role !== undefined)
  const isVerifying = useValue(chat, c => c?.verifying)
  const outage = useValue(chat, c => c?.suspended ? 'suspended' : 'offline')
  const isRefused = useSignal(false)
  useEffect(() => {
    if (isMember || status !== 'online') return
    const join = async () => {
      await chat.rules.load()
      if (chat.rules.isAdmin) await chat.room(deskRoom).invite(chat.me.id)
      else await chat.call('room.get', { room: deskRoom }) // the list of rooms may still be loading
    }
    join().catch(() => { isRefused.value = true })
  }, [isMember, status])

  if (status === 'logged-out') return <LogIn hasEnded />
  if (isMember && !isVerifying) return <Workplace chat={chat} />
  const text = isRefused.value ? t.notOperator(chat.me.id) : status === 'offline' ? t.problem[outage] : t.loadingPart
  return (
    <div class="log-in">
      <div class="log-in-card">
        <Mark />
        <h1>{t.inbox}</h1>
        <p role="status">{text}</p>
        <button type="button" class="link" onClick={() => { void ui.overlay.attempt(() => session.askAndLeave()) }}>{t.logOut}</button>
      </div>
    </div>
  )
}

function Workplace({ chat }: { chat: Chat }) {
  const { route } = useApp()
  const t = useTexts()
  const desk = useMemo(() => new Desk(chat), [chat])
  useLayoutEffect(() => desk.follow(), [desk])
  useAlerts(desk)
  const isOffline = useValue(chat, c => c?.status === 'offline')
  const isBusy = useValue(chat, c => !!c?.busy)
  const isSuspended = useValue(chat, c => c?.suspended)
  const isBehind = useValue(chat, c => !!c?.behind)
  const isAdmin = useValue(chat.rules, rules => rules?.isAdmin)
  const words = useSignal('')
  const place = route.openRoom.value
  const id = conversationOf(place)
  const search = (word: string) => {
    words.value = word
    route.go('')
  }
  const screens = new Map([['canned', <CannedScreen />], ['figures', <FiguresScreen onSearch={search} />]])
  if (isAdmin) screens.set('settings', <SettingsScreen />)
  const screen = screens.get(place)
  const link = (to: string, icon: IconName, label: string, count = 0) => (
    <a href={route.linkTo(to)} aria-current={to === (screen ? place : '') ? 'page' : undefined}>
      <Icon name={icon} />{label}{count > 0 && <span class="count" aria-hidden="true">{count}</span>}
    </a>
  )
  const problem = desk.problem.value
  return (
    <DeskContext.Provider value={desk}>
      <div class={`inbox${id ? ' inbox-talking' : ''}`}>
        {(isOffline || isBehind) && <div class="banner" role="status">{isBehind ? t.behind : isSuspended ? t.problem.suspended : isBusy ? t.busy : t.offline}</div>}
        <nav class="rail" aria-label={t.screens}>
          {link('', 'bubble', t.inbox, desk.waiting.value.length)}
          {link('canned', 'bookmark', t.cannedShort)}
          {link('figures', 'pulse', t.figures)}
          {isAdmin && link('settings', 'sliders', t.settings)}
          <AccountButton />
        </nav>
        {!desk.isLoaded.value
          ? <div class="nothing screen"><h1>{problem ? explain(problem, t) : isOffline ? t.problem.offline : t.loadingPart}</h1></div>
          : screen ?? <><Lists words={words} />{id ? <Conversation key={id} id={id} /> : <div class="nothing talk"><Mark /><p>{t.choose}</p></div>}</>}
      </div>
    </DeskContext.Provider>
  )
}
