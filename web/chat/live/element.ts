// The live layout inside <madang-chat>. It has no form: without a login of the page, the viewer is a guest.
import type { ChatElement, MountOwnedLive } from '@madang/chat/element'
import type { Extensions } from '../../ui/extensions'
import { parseAddress } from '../../ui/parse-address'
import { givenLogin, lostLogin, nodeOf, tokenLogin } from '../host-login'
import { mountOwnedLive } from './owned'

export class LiveApp {
  #screen: ReturnType<MountOwnedLive> | undefined
  #token: string | null = null

  constructor(
    readonly host: ChatElement,
    readonly extensions: () => Extensions,
  ) {}

  update(isNewLogin: boolean): void {
    const { host } = this
    const room = host.getAttribute('room')
    if (!host.isConnected || !room) {
      this.stop()
      return
    }
    const { token, identity, isLost } = givenLogin(host)
    if (isLost && !this.#screen) console.error(lostLogin)
    const isAskedAgain = isNewLogin || token !== this.#token
    this.#token = token
    const cdn = host.getAttribute('cdn')
    const { texts, renderers, actions, emotes, viewerTypes } = this.extensions()
    this.#screen ??= mountOwnedLive(host)
    const options = {
      url: nodeOf(host),
      cdn: cdn ? (parseAddress(cdn, document.baseURI)?.href ?? cdn) : undefined,
      identity,
      login: host.login ?? (token ? () => tokenLogin(this.#token) : undefined),
      room,
      at: host.at ?? undefined,
      lang: host.lang,
      host: host.getAttribute('host') ?? undefined,
      overlay: host.hasAttribute('overlay'),
      texts,
      renderers,
      actions,
      emotes,
      viewerTypes,
      onLogin: this.#askForLogin,
    }
    this.#screen.update(options, isAskedAgain)
  }

  async logOut(): Promise<void> {
    await this.#screen?.logOut()
  }

  stop(): void {
    this.#screen?.unmount()
    this.#screen = undefined
  }

  readonly #askForLogin = (): void => {
    this.host.dispatchEvent(new CustomEvent('madang-login', { bubbles: true, composed: true }))
  }
}
