import { MadangChat } from './chat.js'
import type { Chat, Options } from './types/index.js'

export type { CallName, CallParams, CallResult } from './api/call.js'
export { accounts, logIn, logOut, register, renew } from './login.js'
export { ChatError } from './problem.js'
export { request, type RequestOptions } from './request.js'
export type * from './types/index.js'

/** connect opens a chat and keeps it connected until it is closed or the login ends. */
export function connect(options: Options = {}): Chat {
  return new MadangChat(options)
}
