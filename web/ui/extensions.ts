// What an app can add to the element and the widget. docs/build/customize.md describes it.
import type { Message } from '@madang/chat'
import { isService } from '@madang/chat/display'
import type { Drawing, LiveLook, MessageAction, PlainMessage } from '@madang/chat/element'
import type { OwnTexts } from './texts/own'

export type { Card, Drawing, MessageAction, PlainMessage } from '@madang/chat/element'

export const plainOf = ({ room, seq, type, data, at, from: { id, name } }: Message) =>
  ({ room, seq, type, data, at, from: { id, name } }) as PlainMessage

export interface Extensions {
  texts?: OwnTexts | undefined
  renderers?: Record<string, (message: PlainMessage) => Drawing | Promise<Drawing>> | undefined
  actions?: MessageAction[] | undefined
  viewerTypes?: LiveLook['viewerTypes']
  // Only the live layout uses these.
  host?: LiveLook['host']
  emotes?: LiveLook['emotes']
}

// rendererFor gives a member's message a renderer only if the site lists its type, or anybody could fake a payment.
export function rendererFor({ renderers = {}, viewerTypes }: Extensions, message: Message, isStaff = false) {
  const { type, deleted, from } = message
  const isAllowed = isStaff || isService(from) || viewerTypes?.includes(type)
  return isAllowed && !deleted && Object.hasOwn(renderers, type) ? renderers[type] : undefined
}

export const actionsFor = ({ actions }: Extensions, { type }: Message): MessageAction[] =>
  actions?.filter(({ types }) => !types || types.includes(type)) ?? []
