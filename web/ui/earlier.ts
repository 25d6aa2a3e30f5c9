// Texts of messages that are not loaded, for quotes and pins. Each is asked for once.
import type { Chat, Message } from '@madang/chat'
import { useEffect, useState } from 'preact/hooks'
import { previewOf } from './content'
import { useTexts } from './context'

export interface Earlier { name: string; text: string }
type Entry = Omit<Message, 'from'> & { from: { user: string; name?: string } }

const loadedByChat = new WeakMap<Chat, Map<string, Promise<Entry | null>>>()

function load(chat: Chat, room: string, seq: number): Promise<Entry | null> {
  const known = loadedByChat.get(chat) ?? new Map<string, Promise<Entry | null>>()
  loadedByChat.set(chat, known)
  const key = `${room}/${seq}`
  const found = known.get(key) ?? chat.call<{ messages: Entry[] }>('history', { room, after: seq - 1, limit: 1 }).then(({ messages: [entry] }) => (
    entry?.seq === seq ? entry : null
  ), () => { // it may be readable later
    known.delete(key)
    return null
  })
  known.set(key, found)
  return found
}

// useEarlier returns the message with this seq. It is null while it loads, and if the message is gone.
export function useEarlier(chat: Chat, room: string, seq: number | undefined, loaded: Message | undefined): Earlier | null {
  const t = useTexts()
  const [earlier, set] = useState<Entry | null>(null)
  useEffect(() => {
    let left = false
    set(null)
    if (seq !== undefined && !loaded) void load(chat, room, seq).then(found => { if (!left) set(found) })
    return () => { left = true }
  }, [chat, room, seq, !loaded])
  if (loaded) return { name: loaded.from.name, text: previewOf(loaded, t) }
  return earlier && { name: earlier.from.name ?? earlier.from.user, text: previewOf(earlier as unknown as Message, t) }
}
