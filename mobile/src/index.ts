// The main entry. It imports no Expo module: the entry /expo has those.

export { ChatError } from '@madang/chat'
export { useChat, useContacts, useFeed, useFileLink, useRoom, useRooms, useSnapshot, useUserSearch } from '@madang/chat/react'
export { Madang } from './madang'
export type { MadangProps } from './madang'
export type * from './phone'
export * from './screens'
export { useIsInForeground, useNotificationTap, usePhone, useSession, useShownRoom } from './session/context'
export type { Registration, Session } from './session/context'
