// Texts of messages that are not loaded, for quotes and pins. Each is asked for once.
import type { Chat, Message } from '@madang/chat'
import { useEffect, useState } from 'preact/hooks'
import { nameOf, previewOf } from './content'
import { useTexts } from './context'

export interface Earlier { name: string; text: string }
type Cache = Map<string, Promise<Message | undefined>>

const longestTimer = 2 ** 31 - 1 // ms

const caches = new WeakMap<Chat, Cache>()

function cacheOf(chat: Chat): Cache {
  const cache = caches.get(chat) ?? new Map() as Cache
  caches.set(chat, cache)
  return cache
}

function load(chat: Chat, room: string, seq: number): Promise<Message | undefined> {
  const cache = cacheOf(chat)
  const key = `${room}/${seq}`
  const found = cache.get(key) ?? chat.room(room).message(seq).catch(() => { // it may be readable later
    cache.delete(key)
    return undefined
  })
  cache.set(key, found)
  return found
}

// useEarlier returns the message with this seq. It is null while it loads, and if the message is gone.
export function useEarlier(chat: Chat, room: string, seq: number | undefined, loaded: Message | undefined): Earlier | null {
  const t = useTexts()
  const [earlier, set] = useState<Message>()
  useEffect(() => {
    set(undefined)
    if (seq === undefined) return undefined
    if (loaded) {
      cacheOf(chat).delete(`${room}/${seq}`) // the loaded message follows edits, and the copy does not
      return undefined
    }
    let hasLeft = false
    let timer = 0
    void load(chat, room, seq).then(found => {
      const remaining = (found?.expiresAt ?? Infinity) - Date.now()
      if (hasLeft || remaining <= 0) return
      set(found)
      if (remaining < longestTimer) timer = window.setTimeout(() => { set(undefined) }, remaining)
    })
    return () => {
      hasLeft = true
      clearTimeout(timer)
    }
  }, [chat, room, seq, !loaded])
  const message = loaded ?? earlier
  return message ? { name: nameOf(message.from, t), text: previewOf(message, t) } : null
}
