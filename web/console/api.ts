// The HTTP calls of one login.
import { ChatError, errorOfAnswer, hasCode, requestOf, send, type HttpCalls, type Input } from '@madang/chat/api'

export type Result<Name extends keyof HttpCalls> = HttpCalls[Name]['result']

export type Token = string | (() => Promise<string>)

const readTimeout = 10_000
const writeTimeout = 35_000 // the node answers after 30 s at the latest

export class Api {
  // The token may be a function, if it changes. onRefused is called when the node does not accept it.
  constructor(
    private readonly base: string, private readonly token: Token, private readonly onRefused?: () => void, private readonly tenant = '',
  ) {}

  // inTenant returns the calls of the same login in another namespace, which only the operator may make.
  inTenant(tenant: string): Api {
    return new Api(this.base, this.token, this.onRefused, tenant)
  }

  async call<Name extends keyof HttpCalls>(name: Name, params: Input<HttpCalls[Name]['params']>): Promise<Result<Name>> {
    const request = requestOf(name, params)
    const isRead = request.method === 'GET'
    try {
      return await send(this.base, request, await this.headers(), isRead ? readTimeout : writeTimeout) as Result<Name>
    } catch (error) {
      if (isRefusedLogin(error)) this.onRefused?.()
      throw isRead && hasCode(error, 'offline') ? new ChatError('offline', error.title) : error // a read has no effect to check
    }
  }

  // stream returns the lines of an answer as they arrive, in batches.
  async * stream<Line>(target: string, signal: AbortSignal): AsyncGenerator<Line[]> {
    const answer = await fetch(this.base + target, { headers: await this.headers(), signal, redirect: 'manual' })
    if (!answer.ok || !answer.body) throw errorOfAnswer(answer.status, await answer.json().catch(() => null))
    const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader()
    let rest = ''
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const lines = (rest + part.value).split('\n')
      rest = lines.pop() ?? ''
      yield lines.filter(line => line.trim()).map(line => JSON.parse(line) as Line)
    }
  }

  private async headers(): Promise<Record<string, string>> {
    const token = typeof this.token === 'string' ? this.token : await this.token()
    return { ...token && { Authorization: `Bearer ${token}` }, ...this.tenant && { 'Madang-Namespace': this.tenant } }
  }
}

export const isRefusedLogin = (error: unknown): boolean => hasCode(error, 'unauthenticated', 'token_expired')

// A header cannot carry other characters.
export const isToken = (text: string): boolean => /^[ -~]+$/.test(text)
