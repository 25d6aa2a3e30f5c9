// Texts of messages that are not loaded, for quotes and pins. Each is asked for once.
import type { Chat, Message } from '@madang/chat'
import { useEffect, useState } from 'preact/hooks'
import { textOf } from './content'

export interface Earlier { name: string; text: string }
type Entry = Omit<Message, 'from'> & { from: { user: string; name?: string } }

const known = new Map<string, Promise<Earlier | null>>()

function load(chat: Chat, room: string, seq: number): Promise<Earlier | null> {
  const key = `${room}/${seq}`
  const found = known.get(key) ?? chat.call<{ messages: Entry[] }>('history', { room, after: seq - 1, limit: 1 }).then(({ messages: [entry] }) => (
    entry?.seq === seq ? { name: entry.from.name ?? entry.from.user, text: textOf(entry as unknown as Message) } : null
  ), () => { // it may be readable later
    known.delete(key)
    return null
  })
  known.set(key, found)
  return found
}

// useEarlier returns the message with this seq. It is null while it loads, and if the message is gone.
export function useEarlier(chat: Chat, room: string, seq: number | undefined, loaded: Message | undefined): Earlier | null {
  const [earlier, set] = useState<Earlier | null>(null)
  useEffect(() => {
    let left = false
    set(null)
    if (seq !== undefined && !loaded) void load(chat, room, seq).then(found => { if (!left) set(found) })
    return () => { left = true }
  }, [chat, room, seq, !loaded])
  return loaded ? { name: loaded.from.name, text: textOf(loaded) } : earlier
}
