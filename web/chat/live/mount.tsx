// The live layout in a shadow tree, on a chat that the element or the React app owns.
import type { Chat } from '@madang/chat'
import type { LiveOptions, MountLive } from '@madang/chat/element'
import { openLive } from '@madang/chat/live'
import { render } from 'preact'
import { preferredLanguage, Ui } from '../../ui/context'
import { Frame } from '../../ui/frame'
import { isGuestId } from '../../ui/names'
import { explainCause } from '../../ui/texts/causes'
import { allTranslations } from '../../ui/texts/translations'
import { divideInput } from '../input'
import { Palette } from '../palette'
import { shadowOf, watchUse } from '../shadow'
import { Draft } from './draft'
import { hasRow } from './row'
import { isGuest, isUser, type Scene } from './scene'
import { LiveScreen } from './screen'
import { StandIn } from './stand-in'
import styles from './styles.css?inline'

const extensionNames = ['texts', 'host', 'renderers', 'actions', 'emotes', 'viewerTypes'] as const

class MountedLive {
  readonly #root: ShadowRoot
  readonly #listeners = new AbortController()
  readonly #ui: Ui
  readonly #standIn = new StandIn(() => {
    if (this.#options) this.#show(this.#options, true)
  })
  #options: LiveOptions | undefined
  #scene: Scene | undefined
  #draft = new Draft('', '')
  #unfollow: (() => void) | undefined
  #isGuests = false // A guest has loaded the rows, so the next user may see them.
  #generation = 0 // It rises when the screen must forget its place.

  constructor(host: HTMLElement) {
    this.#root = shadowOf(host, styles)
    this.#root.replaceChildren(document.createElement('slot'))
    const { signal } = this.#listeners
    divideInput(this.#root, signal)
    this.#ui = new Ui({ url: '', scope: 'live:', mayFocus: watchUse(host, signal) }, allTranslations, explainCause)
  }

  update(options: LiveOptions): void {
    const { chat, cdnRoom, room, lang, texts, host, renderers, actions, emotes, viewerTypes } = options
    const last = this.#options
    this.#options = options
    if (lang !== last?.lang) this.#ui.language.value = lang || preferredLanguage()
    if (extensionNames.some(name => options[name] !== last?.[name])) {
      this.#ui.extensions.value = { texts, host, renderers, actions, emotes, viewerTypes }
    }
    this.#standIn.follow(chat)
    this.#show(options, chat !== last?.chat || room !== last.room || cdnRoom !== last.cdnRoom)
  }

  #show(options: LiveOptions, isNewScene: boolean): void {
    const { at } = options
    if (isNewScene) this.#open(options)
    this.#scene?.feed.seek(Number.isFinite(at) ? Math.max(0, Math.floor(at ?? 0)) : undefined)
    this.#render()
  }

  unmount(): void {
    this.#close()
    this.#standIn.follow(null)
    this.#clear()
    this.#listeners.abort()
  }

  #open(options: LiveOptions): void {
    const last = this.#scene?.room.id === options.room ? this.#scene : undefined
    const kept = this.#isGuests ? last : undefined
    this.#close()
    if (!kept) this.#generation++
    this.#scene = kept
    const scene = sceneOf(options, this.#standIn.guest, kept)
    if (!scene) return
    const { chat, feed, cdnRoom } = scene
    // After a replay, the new room of the CDN would learn of a ban or mute only from the next refusal.
    if (last?.connected && !last.cdnRoom && isUser(last.chat)) cdnRoom?.recheck?.(last.chat.me.id, last.feed.ban)
    feed.showsAnnouncements = true
    feed.shows = message => hasRow(message, this.#ui.extensions.peek())
    this.#scene = scene
    this.#ui.clock = chat
    this.#followWriter(scene)
    let { userChanges, verifying } = chat
    this.#isGuests = isGuest(chat)
    this.#unfollow = chat.on('change', () => {
      this.#isGuests = isGuestId(chat.me.id)
      if (this.#followWriter(scene)) this.#render()
      if (userChanges === chat.userChanges && verifying === chat.verifying) return
      if (userChanges !== chat.userChanges) this.#generation++
      ;({ userChanges, verifying } = chat)
      this.#ui.overlay.clear()
      this.#render()
    })
  }

  // followWriter begins a new draft for another room or user, and reports that. A new connection has no user at first.
  #followWriter({ chat, room, isStandIn }: Scene): boolean {
    const last = this.#draft
    const user = (!isStandIn && chat.me.id) || last.user
    if (user === last.user && room.id === last.room) return false
    if (user !== last.user) last.forget()
    this.#draft = new Draft(room.id, user)
    return true
  }

  #close(): void {
    this.#unfollow?.()
    if (this.#scene?.connected) this.#scene.feed.close() // The feed of a CDN belongs to its room.
    this.#ui.overlay.clear()
  }

  #render(): void {
    const scene = this.#scene
    if (!scene) {
      this.#clear()
      return
    }
    const { at, onLogin, overlay = false } = this.#options ?? {}
    this.#root.querySelector('slot')?.remove()
    render(
      <>
        <Frame ui={this.#ui} chat={null}>
          {!scene.chat.verifying && (
            <LiveScreen
              key={this.#generation}
              scene={scene}
              draft={this.#draft}
              at={at}
              isOverlay={overlay}
              onLogin={onLogin}
            />
          )}
        </Frame>
        <Palette />
      </>,
      this.#root,
    )
  }

  // A shadow tree cannot be removed, so it shows the host's children.
  #clear(): void {
    render(null, this.#root)
    this.#root.replaceChildren(document.createElement('slot'))
  }
}

function sceneOf(options: LiveOptions, guest: Chat | undefined, last: Scene | undefined): Scene | undefined {
  const { cdnRoom } = options
  const chat = guest ?? options.chat
  const common = { cdnRoom, isStandIn: !!guest }
  if (!chat) return cdnRoom && { ...common, chat: cdnRoom, room: cdnRoom, feed: cdnRoom.feed, connected: undefined }
  const room = chat.room(options.room)
  return { ...common, chat, room, feed: openLive(room, last?.feed), connected: { chat, room } }
}

export const mountLive: MountLive = host => new MountedLive(host)
