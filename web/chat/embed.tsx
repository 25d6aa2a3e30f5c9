// The chat app on a chat that another part of the page owns. The React components of @madang/chat load this module.
import type { Chat } from '@madang/chat'
import type { MountScreens, ScreenOptions } from '@madang/chat/element'
import { batch } from '@preact/signals'
import { render } from 'preact'
import { preferredLanguage } from '../ui/context'
import { Drafts } from '../ui/drafts'
import { Route } from '../ui/route'
import { App } from './app'
import { Messenger } from './messenger'
import { AppState } from './context'
import { divideInput } from './input'
import { Palette } from './palette'
import { shadowOf, watchUse } from './shadow'
import styles from './styles/index.css?inline'

// HostRoute leaves the choice of the room to the host, whose router may accept it later or never.
class HostRoute extends Route {
  private wanted = '' // the last room and seq that the host has asked for

  constructor(private readonly onRoomChange: (room: string) => void) {
    super(undefined)
  }

  override go(room: string): void {
    if (room !== this.openRoom.peek()) this.onRoomChange(room)
  }

  follow({ room, hasList, seq = 0, linkTo }: ScreenOptions): void {
    this.onlyRoom.value = hasList ? '' : room
    this.chosen.value = room
    this.hostLinks.value = linkTo
    const wanted = `${room} ${seq}`
    if (wanted !== this.wanted && Number.isSafeInteger(seq) && seq > 0) this.target.value = { room, seq }
    this.wanted = wanted
  }
}

// The screens do not learn of a logout from the app, which may be a link to another page. So their drafts end with the chat.
const draftsByChat = new WeakMap<Chat, Drafts>()

export const mountScreens: MountScreens = (host, chat, { onRoomChange, onSlots }) => {
  const root = shadowOf(host, styles)
  const listeners = new AbortController()
  divideInput(root, listeners.signal)
  const url = new URL(chat.url || '/', document.baseURI).href.replace(/\/$/, '')
  const route = new HostRoute(onRoomChange)
  const drafts = draftsByChat.get(chat) ?? new Drafts()
  draftsByChat.set(chat, drafts)
  const app = new AppState({ url, scope: `${url}:`, drafts, mayFocus: watchUse(host, listeners.signal) }, route, root)
  const { ui } = app
  const giveBack = app.session.borrow(chat)
  let applied: ScreenOptions | undefined
  app.host.onSlots = onSlots

  const apply = (options: ScreenOptions) => {
    const { lang, texts, pictureOrigins, hide, features, slots, serviceTypes, memberTypes } = options
    route.follow(options)
    app.host.configure({ hide, features, slots, serviceTypes, memberTypes })
    if (lang !== applied?.lang) ui.language.value = lang || preferredLanguage()
    if (texts !== applied?.texts) ui.extensions.value = { texts }
    app.host.pictureOrigins.value = pictureOrigins.join(' ')
  }
  return {
    update(options) {
      batch(() => {
        apply(options)
      })
      if (!applied) {
        root.replaceChildren()
        render(
          <>
            <App app={app} messenger={Messenger} />
            <Palette />
          </>,
          root,
        )
      }
      applied = options
    },
    unmount() {
      app.host.onSlots = undefined
      onSlots([])
      render(null, root)
      root.replaceChildren(document.createElement('slot')) // a shadow tree cannot be removed, so it shows the host's fallback
      listeners.abort()
      giveBack()
    },
  }
}
