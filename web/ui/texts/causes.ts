// The texts of refusals that share a code. A visitor meets none of them, so the support panel omits this file.
import { causeOf } from '@madang/chat/display'
import type { ExplainCause, Texts } from '.'
import { withOwn } from './own'

const en = {
  userIsBlocked: 'You’ve blocked this user. Unblock them first.',
  shortPassword: (n: number) => `A password needs at least ${n} characters.`,
  longName: (n: number) => `A name must be one line of up to ${n} characters.`,
  badRegistrationToken: 'This token is wrong, has expired or is for another name.',
  dailyLimit: 'You’ve reached today’s limit. Try again tomorrow.',
  roomIsFull: 'There’s no space for more members.',
  tooManyPins: 'Too many messages are pinned. Unpin one first.',
  tooManyReactions: 'This message has too many different reactions.',
  tooManyEdits: 'This message was edited too often. Send a new one.',
}

export const causeTextsOf = (t: Texts): typeof en => withOwn(en, t, 'problem.')

export const explainCause: ExplainCause = (problem, t) => {
  const cause = causeOf(problem)
  if (!cause) return undefined
  const text = { ...t, ...causeTextsOf(t) }[cause.name]
  return typeof text === 'function' ? text(cause.length) : text
}
