// Notifications of the system for messages that arrive while nobody looks at the page. Browsers offer them on https and localhost,
// and Android only to service workers.
import type { Chat } from '@madang/chat'
import { signal } from '@preact/signals'
import { keep, kept } from '../ui/memory'
import type { Route } from './route'

export const canNotify = 'Notification' in window && window.isSecureContext && !navigator.userAgent.includes('Android')

export class Notifier {
  readonly isOn = signal(canNotify && Notification.permission === 'granted' && kept('notify') !== null)

  constructor(private readonly route: Route) {}

  // turn asks the browser for its permission where needed. It returns whether the wish is fulfilled.
  async turn(on: boolean): Promise<boolean> {
    const allowed = !on || await Notification.requestPermission() === 'granted'
    this.isOn.value = on && allowed
    keep('notify', this.isOn.value ? 'yes' : null)
    return allowed
  }

  // watch shows the newest message of each room in which others write. It returns a function that stops.
  watch(chat: Chat): () => void {
    let shownUntil = Date.now()
    return chat.on('change', () => {
      const fresh = chat.rooms.filter(({ last, unread }) => last && unread > 0 && last.at > shownUntil && last.from.id !== chat.me.id)
      for (const { last } of fresh) shownUntil = Math.max(shownUntil, last?.at ?? 0)
      if (!this.isOn.value || !document.hidden) return
      for (const { id, name, last, peer } of fresh.filter(room => this.route.canOpen(room.id))) {
        const text = last?.text ?? ''
        const notice = new Notification(name, { body: peer ? text : `${last?.from.name ?? ''}: ${text}`, tag: id })
        notice.onclick = () => {
          window.focus()
          this.route.go(id)
        }
      }
    })
  }
}
