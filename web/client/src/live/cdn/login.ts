import { inTime } from '../../deadline.js'
import { asError, ChatError, endsLogin, hasCode } from '../../problem.js'
import { request, type RequestOptions } from '../../request.js'
import { Alarm } from '../../time.js'
import { claimsOf, ownerOf } from '../../token.js'
import type { Login, Options, User } from '../../types/index.js'
import type { From } from '../../wire.js'

const guest: User = { id: 'guest~', name: '' }
const nobody: User = { id: '', name: '' }
const longestPause = 60_000 // ms

const isRefusal = (error: unknown) => hasCode(error, 'unauthenticated', 'token_expired')

/** CdnLogin has the token of a viewer who holds no connection. It sends nothing to a node until the viewer acts. */
export class CdnLogin {
  /** Its id is empty until the token callback has answered. */
  me = nobody
  /** The writer that the viewer's own messages show until the CDN has them. */
  from: From = { user: '' }
  #source: Options['login']
  #login: Login | undefined
  #asks = 0 // It rises when an answer of the token callback is no longer wanted.
  #failures = 0
  readonly #retry = new Alarm(() => void this.#logIn())

  constructor(
    readonly cdn: string,
    readonly changed: () => void,
    readonly failed: () => void,
  ) {}

  get hasFailed(): boolean {
    return this.#failures > 0 && this.me === nobody
  }

  /** use asks a token callback for the user. Without one, the viewer is a guest. */
  use(source: Options['login']): void {
    this.suspend()
    this.#source = source
    this.resume()
  }

  /** suspend forgets the user until resume. */
  suspend(): void {
    this.#asks++
    this.#retry.set(Infinity)
    this.#login = undefined
    this.me = nobody
  }

  resume(): void {
    this.#failures = 0
    void this.#logIn()
  }

  /** request makes a call as the user. It renews a token that has expired or is refused, but never changes the user. */
  async request<T>(path: string, options: RequestOptions = {}): Promise<T> {
    const { me } = this
    const send = () => {
      if (this.me.id !== me.id) throw new ChatError('closed', 'The call was not made, because the user has changed.')
      if (!this.#login) throw new ChatError('guest_read_only', 'Guests cannot do this; log in.')
      return request<T>(this.cdn, `/api/v1${path}`, { ...options, token: this.#login.token })
    }
    try {
      return await send()
    } catch (error) {
      if (!isRefusal(error) || this.me.id !== me.id) throw error
      await this.#ask(this.#login)
      return send().catch((again: unknown) => {
        if (isRefusal(again) && this.me.id === me.id) this.use(undefined)
        throw again
      })
    }
  }

  async #logIn(): Promise<void> {
    const asks = this.#asks
    try {
      await this.#ask()
    } catch (error) {
      if (asks !== this.#asks) return
      console.warn(asError(error).title)
      this.#retry.set(Math.min(longestPause, 2000 * 2 ** this.#failures++) * (0.5 + Math.random()))
      this.failed()
    }
  }

  async #ask(last?: Login): Promise<void> {
    const asks = this.#asks
    const ask = async () => inTime('The function login', this.#source?.(last))
    const login = await ask().catch((error: unknown) => {
      if (!endsLogin(error)) throw error
    })
    const from = login ? await this.#writerOf(login, last) : undefined
    if (asks !== this.#asks) return
    if (login && !from && !last) return this.#ask(login)
    this.#login = (from && login) ?? undefined
    this.from = from ?? { user: guest.id }
    if (this.from.user !== this.me.id) this.me = from ? { id: from.user, name: from.name ?? from.user } : guest
    this.changed()
  }

  /**
   * writerOf asks the node only if neither the login nor its token names the user, or if a renewed token has another
   * owner. It returns undefined if the node refuses the token.
   */
  async #writerOf(login: Login, last?: Login): Promise<From | undefined> {
    const user = (login.user || ownerOf(login)).split('/').at(-1)
    if (!user || (last && ownerOf(last) !== ownerOf(login))) {
      return request<From>(this.cdn, '/api/v1/whoami', { token: login.token }).catch((error: unknown) => {
        if (!isRefusal(error)) throw error
        return undefined
      })
    }
    const claims = claimsOf(login.token)
    const [name, level] = [claims?.get('name'), claims?.get('level')]
    return { user, ...(typeof name === 'string' && { name }), ...(typeof level === 'number' && { level }) }
  }
}
