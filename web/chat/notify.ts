// Notifications of the system for messages that arrive while nobody looks at the page. Browsers offer them on https and localhost,
// and Android only to service workers.
import type { Chat, Room } from '@madang/chat'
import { signal, type ReadonlySignal } from '@preact/signals'
import { keep, kept } from '../ui/memory'
import { lastLine } from './preview'
import type { Route } from './route'
import type { Texts } from './texts'

export const canNotify = 'Notification' in window && window.isSecureContext && !navigator.userAgent.includes('Android')

export class Notifier {
  readonly isOn = signal(canNotify && Notification.permission === 'granted' && kept('notify') !== null)

  constructor(private readonly route: Route, private readonly texts: ReadonlySignal<Texts>) {}

  // turn asks the browser for its permission where needed. It returns whether the wish is fulfilled.
  async turn(on: boolean): Promise<boolean> {
    const allowed = !on || await Notification.requestPermission() === 'granted'
    this.isOn.value = on && allowed
    keep('notify', this.isOn.value ? 'yes' : null)
    return allowed
  }

  // watch shows new messages and mentions, as the user has chosen for each room. It returns a function that stops.
  watch(chat: Chat): () => void {
    let shownUntil = Date.now()
    const stopMessages = chat.on('change', () => {
      const fresh = chat.rooms.filter(({ last, unread }) => last && unread > 0 && last.at > shownUntil && last.from.id !== chat.me.id)
      for (const room of fresh) {
        shownUntil = Math.max(shownUntil, room.last?.at ?? 0)
        if (room.notify === 'all') this.show(room, lastLine(room, chat.me.id, this.texts.value))
      }
    })
    const stopMentions = chat.on('notice', ({ type, room: id, by }) => {
      if (type !== 'mentioned' || !id) return
      const room = chat.room(id)
      const t = this.texts.value
      if (room.notify === 'mentions') this.show(room, t.mentionedYou(by?.name ?? t.somebody, room.name))
    })
    return () => {
      stopMessages()
      stopMentions()
    }
  }

  private show({ id, name }: Room, body: string): void {
    if (!this.isOn.value || !document.hidden || !this.route.canOpen(id)) return
    new Notification(name, { body, tag: id }).onclick = () => {
      window.focus()
      this.route.go(id)
    }
  }
}
