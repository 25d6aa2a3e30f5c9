// The live layout inside <madang-chat>. It has no form: without a login of the page it connects as a guest.
import { connect, type Chat } from '@madang/chat'
import type { ChatElement, MountLive } from '@madang/chat/element'
import type { Extensions } from '../../ui/extensions'
import { askHost, givenLogin, lostLogin, nodeOf, tokenLogin, type LoginSource } from '../host-login'
import { mountLive } from './mount'
import { isUser } from './scene'

interface Session {
  chat: Chat
  url: string
  identity: LoginSource | string
}

export class LiveApp {
  #screen: ReturnType<MountLive> | undefined
  #session: Session | undefined
  #token: string | null = null

  constructor(
    readonly host: ChatElement,
    readonly extensions: () => Extensions,
  ) {}

  update(isNewLogin: boolean): void {
    const room = this.host.getAttribute('room')
    if (!this.host.isConnected || !room) {
      this.stop()
      return
    }
    const url = nodeOf(this.host)
    const { token, identity, isLost } = givenLogin(this.host)
    if (isLost && !this.#session) console.error(lostLogin)
    const old = this.#session
    const isAskedAgain = isNewLogin || token !== this.#token
    this.#token = token
    const isOutdated = url !== old?.url || identity !== old.identity || (isAskedAgain && !isUser(old.chat))
    if (isOutdated) this.#connect(url, identity, this.host.login ?? (token ? () => tokenLogin(this.#token) : undefined))
    this.#show()
  }

  async logOut(): Promise<void> {
    const old = this.#session
    if (!old) return
    const forgotten = old.chat.forget()
    this.#becomeGuest(old)
    await forgotten
  }

  stop(): void {
    this.#screen?.unmount()
    void this.#session?.chat.close()
    this.#screen = this.#session = undefined
  }

  #connect(url: string, identity: Session['identity'], source: LoginSource | undefined): void {
    void this.#session?.chat.close()
    const login: LoginSource = async (last, node) => {
      const next = source ? await askHost(source, last, node) : null
      if (this.#session !== session)
        throw new Error('This chat is closing, and the login may be that of the next user.')
      return next
    }
    const session: Session = { chat: connect({ url, ...(source && { login }) }), url, identity }
    this.#session = session
    session.chat.on('problem', () => {
      if (source && session.chat.status === 'logged-out' && this.#session === session) this.#becomeGuest(session)
    })
  }

  // becomeGuest lets the viewer go on reading. The identity stays, so only a new token or login connects a user again.
  #becomeGuest({ url, identity }: Session): void {
    this.#connect(url, identity, undefined)
    this.#show()
  }

  #show(): void {
    const { host } = this
    this.#screen ??= mountLive(host)
    this.#screen.update({
      chat: this.#session?.chat ?? null,
      room: host.getAttribute('room') ?? '',
      at: host.at ?? undefined,
      lang: host.lang,
      texts: this.extensions().texts,
      onLogin: this.#askForLogin,
    })
  }

  readonly #askForLogin = (): void => {
    this.host.dispatchEvent(new CustomEvent('madang-login', { bubbles: true, composed: true }))
  }
}
