// The app: the login, and then the messenger.
import type { Chat } from '@madang/chat'
import type { ComponentType } from 'preact'
import { useEffect } from 'preact/hooks'
import { Frame } from '../ui/frame'
import { useValue } from '../ui/live'
import { Mark } from '../ui/mark'
import { AppContext, useApp, useTexts, type AppState } from './context'
import { LogIn } from './login'
import { watchUnread, type Unread } from './unread'

type Messenger = ComponentType<{ chat: Chat }>

// The chat page passes its messenger once that has loaded, because the login does not wait for it.
export function App({ app, messenger, onUnread }: { app: AppState; messenger: Messenger | undefined; onUnread?: (counts: Unread) => void }) {
  const chat = app.session.chat.value
  const onlyRoom = app.route.onlyRoom.value
  useEffect(() => onUnread && watchUnread(chat, onlyRoom, onUnread), [chat, onlyRoom])
  return (
    <AppContext.Provider value={app}>
      <Frame ui={app.ui} chat={chat}><Screen key={chat} chat={chat} Main={messenger} /></Frame>
    </AppContext.Provider>
  )
}

function Screen({ chat, Main }: { chat: Chat | null; Main: Messenger | undefined }) {
  const { session } = useApp()
  const t = useTexts()
  const hasEnded = useValue(chat, c => c?.status === 'logged-out')
  const isVerifying = useValue(chat, c => c?.verifying)
  const userChanges = useValue(chat, c => c?.userChanges)
  const waiting = <div class="log-in"><Mark /><p role="status">{t.connecting}</p></div>
  if (isVerifying) return waiting
  if (chat && !hasEnded) return Main ? <Main key={userChanges} chat={chat} /> : waiting
  if (!session.isHosted.value) return <LogIn ended={hasEnded} />
  return <div class="log-in"><Mark />{hasEnded && <p role="alert">{t.loggedOut}</p>}</div>
}
