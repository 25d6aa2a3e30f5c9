// The HTTP calls of one login.
import { ChatError, errorOfAnswer, hasCode, requestOf, send, type HttpCalls, type Input } from '@madang/chat/api'

export type Result<Name extends keyof HttpCalls> = HttpCalls[Name]['result']

const readTimeout = 10_000
const writeTimeout = 35_000 // the node answers after 30 s at the latest

export class Api {
  private readonly headers: Record<string, string>

  // onRefused is called when the node does not accept the token.
  constructor(private readonly base: string, token: string, private readonly onRefused?: () => void) {
    this.headers = token ? { Authorization: `Bearer ${token}` } : {}
  }

  async call<Name extends keyof HttpCalls>(name: Name, params: Input<HttpCalls[Name]['params']>): Promise<Result<Name>> {
    const request = requestOf(name, params)
    const isRead = request.method === 'GET'
    try {
      return await send(this.base, request, this.headers, isRead ? readTimeout : writeTimeout) as Result<Name>
    } catch (error) {
      if (isRefusedLogin(error)) this.onRefused?.()
      throw isRead && hasCode(error, 'offline') ? new ChatError('offline', error.title) : error // a read has no effect to check
    }
  }

  // stream returns the lines of an answer as they arrive, in batches.
  async * stream<Line>(target: string, signal: AbortSignal): AsyncGenerator<Line[]> {
    const answer = await fetch(this.base + target, { headers: this.headers, signal })
    if (!answer.ok || !answer.body) throw errorOfAnswer(answer.status, await answer.json().catch(() => null))
    const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader()
    let rest = ''
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const lines = (rest + part.value).split('\n')
      rest = lines.pop() ?? ''
      yield lines.filter(line => line.trim()).map(line => JSON.parse(line) as Line)
    }
  }
}

export const isRefusedLogin = (error: unknown): boolean => hasCode(error, 'unauthenticated', 'token_expired')

// A header cannot carry other characters.
export const isToken = (text: string): boolean => /^[ -~]+$/.test(text)
