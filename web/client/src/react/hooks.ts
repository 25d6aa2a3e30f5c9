import { useEffect, useMemo, useState } from 'react'
import type { Chat, Contacts, Feed, List, Room, TypedChat, User } from '../index.js'
import { useOpened, type Opening } from './opening.js'
import { useProvidedChat } from './provider.js'
import { snapshotOf, useChanges, useSnapshot } from './snapshot.js'

const typingPause = 200 // ms without a new text before a search begins

/** useChat returns the chat itself, which keeps its identity. The component renders again when status, me, unread or badge change. */
export function useChat(): TypedChat {
  const chat = useProvidedChat()
  useChanges(chat, () => JSON.stringify([chat.status, chat.behind, chat.busy, chat.suspended, chat.verifying, chat.me, chat.unread, chat.badge]))
  return chat
}

/** useRooms returns snapshots of the joined rooms, newest message first. It opens none of them. */
export function useRooms(): readonly Room[] {
  const chat = useProvidedChat()
  return useChanges(chat, useMemo(() => roomsReader(chat), [chat]))
}

/** roomsReader returns a function that returns the same array until a room or the order changes. */
function roomsReader(chat: Chat): () => readonly Room[] {
  let last: readonly Room[] = []
  return () => {
    const rooms = chat.rooms.map(snapshotOf)
    if (rooms.length !== last.length || rooms.some((room, i) => room !== last[i])) last = rooms
    return last
  }
}

/** useRoom returns a snapshot of a room, and holds the room open while the component is mounted. */
export function useRoom(id: string): Room & Opening {
  const room = useProvidedChat().room(id)
  const snapshot = useSnapshot(room)
  return useOpened(room, snapshot, snapshot.role !== undefined)
}

/** useFeed is useRoom for another view of a room: room.timeline, or room.thread(seq). */
export function useFeed<T extends Feed>(feed: T): T & Opening {
  return useOpened(feed, useSnapshot(feed), false)
}

/** useContacts returns a snapshot of the user's contacts and open requests. */
export function useContacts(): Contacts {
  return useSnapshot(useProvidedChat().contacts)
}

/** useUserSearch returns the users with this text in their id or name. It never returns those of an earlier text. */
export function useUserSearch(text: string): List<User> {
  const chat = useProvidedChat()
  const query = text.trim()
  const [search, setSearch] = useState<{ chat: Chat; query: string; users: List<User> }>()

  useEffect(() => {
    if (query === '') return
    const timer = setTimeout(() => {
      setSearch({ chat, query, users: chat.findUsers(query) })
    }, typingPause)
    return () => {
      clearTimeout(timer)
      setSearch(undefined)
    }
  }, [chat, query])

  const isCurrent = search?.chat === chat && search.query === query
  const placeholder = query === '' ? nobody : waiting
  return useSnapshot(isCurrent ? search.users : placeholder)
}

const nobody = emptyList('ready')
const waiting = emptyList('loading')

function emptyList(status: List<User>['status']): List<User> {
  const done = () => Promise.resolve()
  return { status, problem: undefined, items: [], hasMore: false, more: done, load: done, reload: done, on: () => () => {} }
}
