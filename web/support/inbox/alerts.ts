// Draws the operator's attention to conversations: the title of the tab, a sound, toasts, and the tap on a notification.
import type { Page } from '@madang/chat/api'
import { useEffect, useRef } from 'preact/hooks'
import { useValue } from '../../ui/live'
import { explain } from '../../ui/texts'
import { deskRoom, jobUser, roomOf } from '../wire'
import { useApp } from './context'
import { textIn, type Desk } from './desk'
import { playSound } from './sound'

export function useAlerts(desk: Desk): void {
  const { route, texts, ui: { overlay } } = useApp()
  const { chat, room } = desk
  const isLoaded = desk.isLoaded.value
  const title = texts.value.inbox
  const unread = useValue(chat, c => c?.rooms.filter(other => other !== room && other.unread > 0).length) ?? 0
  const count = desk.waiting.value.length + unread
  useEffect(() => { document.title = count ? `(${count}) ${title}` : title }, [count, title])

  const news = (useValue(chat, c => c?.rooms.reduce((sum, other) => sum + (other === room ? 0 : other.unread), 0)) ?? 0) + desk.waiting.value.length
  const heard = useRef(Infinity)
  useEffect(() => {
    if (news > heard.current && desk.isOnDuty(desk.me)) playSound()
    if (isLoaded) heard.current = news
  }, [news, isLoaded])

  useEffect(() => {
    // The node pushes an alert that stays unread. An operator who looks at the inbox needs none.
    const markRead = () => { if (room.unread + room.mentions > 0 && !document.hidden && document.hasFocus()) room.markRead() }
    window.addEventListener('focus', markRead)
    const stops = [
      () => { window.removeEventListener('focus', markRead) },
      room.on('change', markRead),
      chat.on('problem', problem => { if (chat.status === 'online') overlay.toast(() => explain(problem, texts.value)) }),
    ]
    return () => { for (const stop of stops) stop() }
  }, [desk])

  // Pushes get the page's language. A change of the choice elsewhere is ignored, or two devices would take turns forever.
  const { push } = chat
  const lang = texts.value.code
  const hasPush = useValue(push, () => push.status === 'ready' && push.state === 'on')
  useEffect(() => {
    if (hasPush && push.choices.lang !== lang) push.choose({ lang }).catch(() => undefined) // the next start tries again
  }, [hasPush, lang])

  // Only the job's record proves a hand-over. A ticket also becomes this agent's while the state loads, or by a claim in another tab.
  useEffect(() => {
    if (!isLoaded) return undefined
    let known = room.messages.findLast(({ seq }) => seq)?.seq ?? 0
    return desk.messages.subscribe(messages => {
      const given = messages.findLast(({ type, from, mentions, seq = 0 }) => seq > known && type === 'handed' && from.id === jobUser && mentions.includes(desk.me))
      if (!given?.seq) return
      known = given.seq
      overlay.toast(() => texts.value.handedToYou, { label: texts.value.open, run: () => { route.go(roomOf(textIn(given.data, 'conversation'))) } })
    })
  }, [isLoaded])

  // The push of an alert links to the room "desk". It has replaced all earlier ones, so it stands for the newest mention.
  const isTapped = route.openRoom.value === deskRoom
  useEffect(() => {
    if (!isTapped) return
    void overlay.attempt(async () => {
      const { messages: [alert] } = await chat.call<Page>('history', { room: deskRoom, mention: desk.me, limit: 1 })
      const id = textIn(alert?.data, 'conversation')
      if (route.openRoom.value === deskRoom) location.replace(route.linkTo(id && roomOf(id)))
    })
  }, [isTapped])
}
