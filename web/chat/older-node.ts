import type { Chat } from '@madang/chat'
import { useValue } from '../ui/live'

// useIsOlderNode reports whether the node lacks the rules of a namespace, and with them privacy and the choices for a room.
export const useIsOlderNode = (chat: Chat): boolean => useValue(chat.rules, rules => rules?.problem?.code === 'unsupported')
