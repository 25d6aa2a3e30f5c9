// The page: the list of rooms and the open room side by side, or one of them on a phone.
import type { Chat, Notice } from '@madang/chat'
import { useEffect } from 'preact/hooks'
import { useValue } from '../ui/live'
import { LogIn, Mark } from './login'
import { notifyOf } from './notify'
import { Overlay, toast } from '../ui/overlay'
import { RoomView } from './room'
import { Rooms } from './rooms'
import { go, goToMessage, openRoom } from './route'
import { chat } from './session'
import { explain, texts } from './texts'

export function App() {
  const now = chat.value
  const status = useValue(now, c => c?.status)
  const unread = useValue(now, c => c?.unread ?? 0)
  const t = texts.value
  useEffect(() => { document.documentElement.lang = t.code }, [t])
  useEffect(() => { document.title = unread ? `(${unread}) Madang` : 'Madang' }, [unread])
  const out = !now || status === 'logged-out'
  return (
    <>
      {out ? <LogIn ended={now !== null} /> : <Main chat={now} />}
      <Overlay chat={now} />
    </>
  )
}

function Main({ chat }: { chat: Chat }) {
  const status = useValue(chat, c => c?.status)
  const t = texts.value
  const id = openRoom.value
  useEffect(() => {
    const stops = [
      notifyOf(chat),
      chat.on('notice', notice => { tellOf(chat, notice) }),
      chat.on('problem', problem => {
        if (chat.status !== 'logged-out') toast(() => explain(problem)) // the log-in screen says that a login has ended
      }),
    ]
    return () => { for (const stop of stops) stop() }
  }, [chat])
  useEffect(() => {
    const key = (event: KeyboardEvent) => {
      const { key: typed, target } = event
      if (typed.length === 1 && typed !== ' ' && !event.ctrlKey && !event.metaKey && !event.altKey
        && !(target as Element).closest('input, textarea, select, .popup, dialog')) {
        document.querySelector<HTMLElement>('.compose textarea')?.focus() // people type without a click into the field first
      }
      const by = { ArrowUp: -1, ArrowDown: 1 }[event.key]
      if (!by || !event.altKey || !chat.rooms.length) return
      event.preventDefault()
      const index = chat.rooms.findIndex(room => room.id === openRoom.value)
      go(chat.rooms[(index + by + chat.rooms.length) % chat.rooms.length]?.id ?? '')
    }
    window.addEventListener('keydown', key)
    return () => { window.removeEventListener('keydown', key) }
  }, [chat])
  return (
    <main class={`page ${id ? 'page-room' : 'page-rooms'}`}>
      {status === 'offline' && <div class="banner" role="status">{t.offline}</div>}
      <Rooms chat={chat} />
      {id ? <RoomView key={id} chat={chat} room={chat.room(id)} /> : <section class="room room-none"><Mark /><p>{t.chooseRoom}</p></section>}
    </main>
  )
}

// tellOf shows what others did that concerns the user.
function tellOf(chat: Chat, { type, room = '', by, data }: Notice): void {
  const t = texts.value
  const who = by?.name ?? t.somebody
  const name = () => chat.room(room).name
  const about = (data ?? {}) as { event?: string; at?: number }
  const open = (run: () => void) => ({ label: t.open, run })
  if (type === 'invited') toast(() => t.invitedYou(who, name()), open(() => { go(room) }))
  if (type === 'mentioned' && openRoom.value !== room) toast(() => t.mentionedYou(who, name()), open(() => { goToMessage(room, about.at ?? 0) }))
  if (type !== 'removed') return
  if (openRoom.value === room) go('') // what was typed there stays as a draft
  toast(() => about.event === 'banned' ? t.bannedYou(name()) : t.removedYou(name()))
}
