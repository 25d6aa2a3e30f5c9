// The entry @madang/chat/react in React Native. It lacks the components for browsers, because Metro would bundle their screens.

export { useFileLink } from './files.js'
export type { LinkState } from './files.js'
export { useChat, useContacts, useFeed, useRoom, useRooms, useUserSearch } from './hooks.js'
export type { Opening } from './opening.js'
export { ChatProvider, ChatReady } from './provider.js'
export type { ChatProviderProps, ChatReadyProps } from './provider.js'
export { useSnapshot } from './snapshot.js'
