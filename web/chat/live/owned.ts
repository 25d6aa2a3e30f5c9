// A live layout with its own sources: a connection, or a CDN. Without a login of the page, the viewer is a guest.
import { connect, type Chat } from '@madang/chat'
import type { MountLive, MountOwnedLive, OwnedLiveOptions } from '@madang/chat/element'
import { openCdn, type CdnRoom } from '@madang/chat/live'
import { askHost, type LoginSource } from '../host-login'
import { mountLive } from './mount'
import { isUser } from './scene'

class OwnedLive {
  readonly #screen: ReturnType<MountLive>
  #options: OwnedLiveOptions | undefined
  #login: LoginSource | undefined // It is missing after a logout or a refusal, until the page gives a new login.
  #chat: Chat | undefined
  #cdnRoom: CdnRoom | undefined

  constructor(host: HTMLElement) {
    this.#screen = mountLive(host)
  }

  update(options: OwnedLiveOptions, isAskedAgain = false): void {
    const last = this.#options
    this.#options = options
    const viewer = this.#chat ?? this.#cdnRoom
    const isOtherLogin = options.url !== last?.url || options.identity !== last.identity
    if (isOtherLogin || (isAskedAgain && !(viewer && isUser(viewer)))) this.#setLogin(options.login)
    if (cdnOf(options) !== (last && cdnOf(last)) || options.room !== last?.room) this.#openCdn(options)
    this.#show()
  }

  async logOut(): Promise<void> {
    const forgotten = this.#chat?.forget()
    this.#setLogin(undefined)
    this.#show()
    await forgotten
  }

  unmount(): void {
    this.#screen.unmount()
    this.#cdnRoom?.close()
    this.#disconnect()
    this.#options = undefined
  }

  #setLogin(source: LoginSource | undefined): void {
    this.#login = source && ((last, node) => askHost(source, last, node))
    this.#disconnect()
    this.#cdnRoom?.setLogin(this.#login)
  }

  #openCdn(options: OwnedLiveOptions): void {
    this.#cdnRoom?.close()
    const cdn = cdnOf(options)
    const room = cdn ? openCdn({ cdn, room: options.room, login: this.#login }) : undefined
    this.#cdnRoom = room
    room?.on('change', () => {
      if (room.isStaff !== !!this.#chat) this.#show()
    })
  }

  #connect(url: string): Chat {
    const source = this.#login
    const login: LoginSource = async (last, node) => {
      const next = (await source?.(last, node)) ?? null
      if (this.#chat !== chat) throw new Error('This chat is closing, and the login may be that of the next user.')
      return next
    }
    const chat = connect({ url, viewer: true, ...(source && { login }) })
    chat.on('problem', () => {
      if (!source || chat.status !== 'logged-out' || this.#chat !== chat) return
      this.#setLogin(undefined) // The viewer reads on as a guest.
      this.#show()
    })
    return chat
  }

  #disconnect(): void {
    void this.#chat?.close()
    this.#chat = undefined
  }

  #show(): void {
    if (!this.#options) return
    const cdnRoom = this.#cdnRoom
    if (cdnRoom && !cdnRoom.isStaff) this.#disconnect()
    else this.#chat ??= this.#connect(this.#options.url)
    this.#screen.update({ ...this.#options, chat: this.#chat ?? null, cdnRoom })
  }
}

// A CDN has only the present, so a replay needs a connection.
const cdnOf = ({ cdn, at }: OwnedLiveOptions): string | undefined => (Number.isFinite(at) ? undefined : cdn)

export const mountOwnedLive: MountOwnedLive = host => new OwnedLive(host)
