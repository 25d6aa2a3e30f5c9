// Notifications of the system. Where the node and the browser have push, the service worker shows them. Otherwise the page shows
// its own while it is open and hidden. Browsers offer both on https and localhost, and Android only the first kind.
import type { Chat, PushChoices, PushOptions, Room } from '@madang/chat'
import { wholeRoom } from '@madang/chat/display'
import { effect, signal, type ReadonlySignal } from '@preact/signals'
import { keep, kept } from '../ui/memory'
import { fullTitleOf } from './room-name'
import type { Route } from '../ui/route'
import type { Texts } from './texts'

export const canNotify = 'Notification' in window && window.isSecureContext && !navigator.userAgent.includes('Android')

// offerKey marks in chat.local that the user has answered the offer to turn on push.
export const offerKey = 'push-offer'

interface MentionPage { messages: { from: { user: string; name?: string }; mentions: string[] }[] }

export class Notifier {
  private readonly showsOwn = signal(canNotify && kept('notify') !== null)

  // worker is the address of the page's service worker. An element has none, because it does not own its origin.
  constructor(private readonly route: Route, private readonly texts: ReadonlySignal<Texts>, readonly worker: PushOptions['worker']) {}

  isOn({ push }: Chat): boolean {
    return push.state === 'on' || (this.showsOwn.value && Notification.permission === 'granted')
  }

  // turnOn must be called during a click. If push fails, the page shows its own notifications where it can, and the error is thrown.
  async turnOn({ push }: Chat): Promise<void> {
    try {
      if (this.worker && push.state === 'off') await push.enable({ worker: this.worker })
      else await Notification.requestPermission()
    } finally {
      this.keepOwn(canNotify && push.state !== 'on' && Notification.permission === 'granted')
    }
  }

  async turnOff({ push, local }: Chat): Promise<void> {
    local.set(offerKey, true)
    this.keepOwn(false)
    await push.disable()
  }

  // watch shows new messages and mentions, as the user has chosen for each room. It returns a function that stops.
  // lastLine is passed in, because it needs the Markdown parser, which the login screen must not wait for.
  watch(chat: Chat, lastLine: (room: Room) => string): () => void {
    const watchedFrom = performance.now()
    let shownUntil: number | undefined
    const counts = new Map<string, number>() // of mentions, by room
    const stopMessages = chat.on('change', () => {
      if (chat.status !== 'online') return // Only a connection brings the node's time.
      const since = shownUntil ??= chat.now() - (performance.now() - watchedFrom)
      const fresh = chat.rooms.filter(({ last, unread }) => last && unread > 0 && last.at > since && last.from.id !== chat.me.id)
      for (const room of fresh) {
        shownUntil = Math.max(shownUntil, room.last?.at ?? 0)
        if (room.notify === 'all') this.show(chat, room, lastLine(room))
      }
      for (const room of chat.rooms) {
        const hasMore = room.mentions > (counts.get(room.id) ?? room.mentions)
        counts.set(room.id, room.mentions)
        if (hasMore && room.notify === 'mentions') this.showMentionOfAll(chat, room).catch(() => undefined) // the list shows the count
      }
    })
    const stopMentions = chat.on('notice', ({ type, room: id, by }) => {
      if (type !== 'mentioned' || !id) return
      const room = chat.room(id)
      const t = this.texts.value
      if (room.notify === 'mentions') this.show(chat, room, t.mentionedYou(by?.name ?? t.somebody, room.name))
    })
    const stopLanguage = this.shareLanguage(chat)
    return () => {
      stopMessages()
      stopMentions()
      stopLanguage()
    }
  }

  // showMentionOfAll reads the newest mention, because one of the whole room causes no notice.
  private async showMentionOfAll(chat: Chat, room: Room): Promise<void> {
    if (!document.hidden || chat.push.state === 'on' || !this.isOn(chat)) return
    const { messages: [newest] } = await chat.call<MentionPage>('history', { room: room.id, mention: chat.me.id, limit: 1 })
    if (!newest?.mentions.includes(wholeRoom.id) || newest.mentions.includes(chat.me.id)) return
    this.show(chat, room, this.texts.value.mentionedYou(newest.from.name ?? newest.from.user, room.name))
  }

  // shareLanguage makes the page's language that of pushes. It ignores changes of the choice, or two devices would take turns forever.
  private shareLanguage({ push }: Chat): () => void {
    const isReady = signal(false)
    const check = () => { isReady.value = push.status === 'ready' && push.state === 'on' }
    const stopPush = push.on('change', check)
    const stopEffect = effect(() => {
      const lang = this.texts.value.code
      if (isReady.value && push.choices.lang !== lang) push.choose({ lang }).catch(() => undefined) // the next start tries again
    })
    return () => {
      stopPush()
      stopEffect()
    }
  }

  private keepOwn(isOn: boolean): void {
    this.showsOwn.value = isOn
    keep('notify', isOn ? 'yes' : null)
  }

  private show(chat: Chat, room: Room, text: string): void {
    const { id, last } = room
    const { state, choices } = chat.push
    if (state === 'on' || !this.isOn(chat) || isSilent(choices, chat.now()) || !document.hidden || !this.route.canOpen(id)) return
    const { content = 'text' } = choices
    const t = this.texts.value
    const name = fullTitleOf(chat, room, t)
    const sender = content === 'sender' && last && last.from.id !== room.peer?.id ? t.said(last.from.name, t.notifyGeneral) : t.notifyGeneral
    new Notification(content === 'none' ? 'Madang' : name, { body: content === 'text' ? text : sender, tag: id }).onclick = () => {
      window.focus()
      this.route.go(id)
    }
  }
}

// isSilent reports whether notifications are paused or in their quiet hours, which may span midnight.
function isSilent({ pausedUntil = 0, quiet }: PushChoices, time: number): boolean {
  if (pausedUntil > time) return true
  if (!quiet) return false
  const { from, to, zone } = quiet
  const now = new Date(time).toLocaleTimeString('en-GB', { timeStyle: 'short', timeZone: zone })
  return from <= to ? from <= now && now < to : from <= now || now < to
}
