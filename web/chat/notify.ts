// Notifications of the system for messages that arrive while nobody looks at the page. Browsers offer them on https and localhost,
// and Android only to service workers.
import type { Chat } from '@madang/chat'
import { signal } from '@preact/signals'
import { keep, kept } from '../ui/memory'
import { go } from './route'

export const canNotify = 'Notification' in window && window.isSecureContext && !navigator.userAgent.includes('Android')
export const isNotifying = signal(canNotify && Notification.permission === 'granted' && kept('notify') !== null)

// turnNotifications asks the browser for its permission where needed. It returns whether the wish is fulfilled.
export async function turnNotifications(on: boolean): Promise<boolean> {
  const allowed = !on || await Notification.requestPermission() === 'granted'
  isNotifying.value = on && allowed
  keep('notify', isNotifying.value ? 'yes' : null)
  return allowed
}

// notifyOf shows the newest message of each room in which others write. It returns a function that stops.
export function notifyOf(chat: Chat): () => void {
  let shownUntil = Date.now()
  return chat.on('change', () => {
    const fresh = chat.rooms.filter(({ last, unread }) => last && unread > 0 && last.at > shownUntil && last.from.id !== chat.me.id)
    for (const { last } of fresh) shownUntil = Math.max(shownUntil, last?.at ?? 0)
    if (!isNotifying.value || !document.hidden) return
    for (const { id, name, last, peer } of fresh) {
      const text = last?.text ?? ''
      const notice = new Notification(name, { body: peer ? text : `${last?.from.name ?? ''}: ${text}`, tag: id })
      notice.onclick = () => {
        window.focus()
        go(id)
      }
    }
  })
}
