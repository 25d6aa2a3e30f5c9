// The panel: the desk's header, the greeting or the conversation, and the text field.
import type { Chat, Message } from '@madang/chat'
import { useSignal, type ReadonlySignal } from '@preact/signals'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { Announcer } from '../../ui/announcer'
import { Avatar } from '../../ui/avatar'
import { Composer, type Intent } from '../../ui/composer'
import { isComposing } from '../../ui/escape'
import { Feed } from '../../ui/feed'
import { useFileLimits } from '../../ui/files/hooks'
import { hasTouch } from '../../ui/focus'
import { Frame } from '../../ui/frame'
import { Icon, IconButton } from '../../ui/icons'
import { useChanges } from '../../ui/live'
import type { Actions } from '../../ui/row-props'
import { explain } from '../../ui/texts'
import { withOwn } from '../../ui/texts/own'
import type { DeskInfo, Status } from '../wire'
import { isEndedLogin, isUnavailable } from './desk'
import { Away, Progress } from './progress'
import { hasCode } from './steps'
import { usePanelTexts, type PanelUi } from './ui'
import type { Connection, Visit } from './visit'

const retryAfter = 3000

// The form answers an attempt at the code, unless the node has refused the message itself.
const hasRow = (message: Message) => !hasCode(message) || message.status === 'refused'

interface Props {
  ui: PanelUi
  visit: Visit
  info: ReadonlySignal<DeskInfo | undefined>
  isOpen: ReadonlySignal<boolean>
  close: (() => void) | undefined
}

export function Panel(props: Props) {
  return <Frame ui={props.ui} chat={null}><Content {...props} /></Frame>
}

// useConversation opens the room while the visitor is its member, and reports whether its messages have loaded.
function useConversation({ room }: Connection): boolean {
  const [loaded, setLoaded] = useState<object>()
  const [tries, setTries] = useState(0)
  const isMember = room.role !== undefined
  useEffect(() => {
    if (!isMember) return undefined
    let timer = 0
    room.open().then(() => { setLoaded(room) }, () => { timer = window.setTimeout(() => { setTries(n => n + 1) }, retryAfter) })
    return () => {
      clearTimeout(timer)
      room.close()
    }
  }, [room, isMember, tries])
  return isMember && loaded === room
}

function Content({ ui, visit, info: { value: info }, isOpen: { value: isOpen }, close }: Props) {
  const t = usePanelTexts()
  const connection = visit.connection.value
  const { chat, room, login } = connection
  useChanges(chat)
  useChanges(room)
  const isLoaded = useConversation(connection)
  const limits = useFileLimits(chat)
  const intent = useSignal<Intent | null>(null)
  const sent = useSignal(0)
  const me = chat.me.id
  const actions = useMemo((): Actions => {
    const nothing = () => undefined
    const edit = (message: Message) => { intent.value = { kind: 'edit', message } }
    return { ui, chat, room, me, isGuest: true, isPlain: true, canModerate: false, edit, reply: nothing, jump: nothing, pin: nothing }
  }, [room, me])

  useEffect(() => {
    if (!isOpen) return undefined
    const target = ui.overlay.frame.current?.querySelector<HTMLElement>(hasTouch ? 'h1' : 'textarea') // a phone's keyboard would cover the greeting
    const watcher = new ResizeObserver(() => { // the loader may show the frame a moment later
      if (!target?.offsetWidth) return
      target.focus()
      watcher.disconnect()
    })
    if (target) watcher.observe(target)
    return () => { watcher.disconnect() }
  }, [isOpen])

  const hasEnded = chat.status === 'logged-out' || (chat.status === 'online' && room.role === undefined && !room.messages.length)
  const status = hasEnded ? undefined : room.state.get('status')?.data as Status | undefined
  const hasFeed = !hasEnded && room.messages.length > 0
  // A sent message leaves the room until the history has loaded, and the visitor may be typing in a form meanwhile.
  const begun = useRef<object | undefined>(undefined)
  if (hasFeed) begun.current = room
  const isAnswered = room.messages.some(({ from }) => from.id === status?.operator?.id)
  const infoProblem = ui.infoProblem.value
  const unavailable = isUnavailable(infoProblem) ? explain(infoProblem, t, t.panel.start) : undefined
  const deskLink = unavailable ? 'unavailable' : infoProblem ? 'offline' : info ? 'online' : 'connecting'
  const link = login && !hasEnded ? chat.status : deskLink // a visitor has no connection before the first message
  const escape = (event: KeyboardEvent) => { if (event.key === 'Escape' && !isComposing(event)) close?.() }
  return (
    <div class="panel" onKeyDown={escape}>
      <Header info={info} status={status} link={chat.suspended ? 'suspended' : chat.behind ? 'behind' : link} close={close} />
      {hasFeed && <Feed key={room} sent={sent} view={room} actions={actions} language={t.code} line={0} hasRow={hasRow} />}
      {!hasFeed && (unavailable
        ? <div class="welcome"><p class="hint">{unavailable}</p></div>
        : <Welcome info={info} visit={visit} isLoading={!!login && !isLoaded && !hasEnded} isOffline={link === 'offline'} hasEnded={hasEnded} />)}
      <Held visit={visit} />
      {isLoaded && <Announcer view={room} me={me} />}
      {!hasEnded && begun.current === room && <Progress visit={visit} room={room} info={info} status={status} />}
      <Composer
        room={room} me={me} label={t.write} intent={intent} outlet={visit} sent={sent}
        limits={info?.files && isAnswered ? limits : undefined}
      />
    </div>
  )
}

function Header({ info, status, link, close }: {
  info: DeskInfo | undefined; status: Status | undefined; link: Chat['status'] | 'behind' | 'suspended' | 'unavailable'; close: Props['close']
}) {
  const { panel: t, agent, problem } = usePanelTexts()
  const operator = status?.status === 'open' ? status.operator : undefined
  const name = operator && (operator.name || agent)
  const presence = name ? t.helping(name) : info && (info.open ? t.here : t.away)
  const troubles: Partial<Record<typeof link, string>> = {
    offline: t.connecting, connecting: t.opening, behind: t.behind, suspended: problem.suspended, unavailable: problem.unsupported,
  }
  const trouble = troubles[link]
  return (
    <header class="panel-head">
      {operator && name ? <Avatar id={operator.id} name={name} /> : <span class="avatar panel-logo"><Icon name="bubble" /></span>}
      <div>
        <h1 tabIndex={-1}>{info?.name || t.title}</h1>
        <p role="status" class={!trouble && (operator ?? info?.open) ? 'is-here' : undefined}>{trouble ?? presence}</p>
      </div>
      {close && <IconButton icon="close" label={t.minimize} onClick={close} />}
    </header>
  )
}

function Welcome({ info, visit, isLoading, isOffline, hasEnded }: {
  info: DeskInfo | undefined; visit: Visit; isLoading: boolean; isOffline: boolean; hasEnded: boolean
}) {
  const texts = usePanelTexts()
  const t = texts.panel
  if (isLoading) return <div class="welcome"><p class="hint" role="status">{isOffline ? t.loadsWhenOnline : t.loading}</p></div>
  return (
    <div class="welcome">
      <p class="greeting" dir="auto">{withOwn({ greeting: info?.greeting || t.greeting }, { ...texts, translation: undefined }, 'panel.').greeting}</p>
      <p class="hint">{hasEnded && visit.hasWritten.value ? t.ended : t.hint}</p>
      {info && !info.open && <div class="card"><Away info={info} /><p class="hint">{t.leaveMessage}</p></div>}
    </div>
  )
}

// Held shows the messages that wait for a conversation, and why the desk has refused one.
function Held({ visit }: { visit: Visit }) {
  const t = usePanelTexts()
  const { held: { value: held }, problem: { value: problem } } = visit
  if (!held.length && !problem) return null
  return (
    <div class="held row-own">
      {held.map(draft => 'text' in draft && <div class="line" key={draft}><p class="bubble" dir="auto">{draft.text}</p></div>)}
      {problem !== undefined && (
        <div class="refusal">
          <span role="alert">{visit.linkToken && isEndedLogin(problem) ? t.panel.badLink : explain(problem, t, t.panel.start)}</span>
          <button type="button" class="link" onClick={() => { void visit.start() }}>{t.retry}</button>
        </div>
      )}
    </div>
  )
}
