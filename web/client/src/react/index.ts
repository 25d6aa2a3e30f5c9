'use client'
// The entry @madang/chat/react. It needs no DOM, so React Native can use it too. docs/react.md explains it.

export { useFileLink } from './files.js'
export type { LinkState } from './files.js'
export { useChat, useContacts, useFeed, useRoom, useRooms, useUserSearch } from './hooks.js'
export type { Opening } from './opening.js'
export { ChatProvider } from './provider.js'
export type { ChatProviderProps } from './provider.js'
export { useSnapshot } from './snapshot.js'
