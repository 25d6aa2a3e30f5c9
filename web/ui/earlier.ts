// Texts of messages that are not loaded, for quotes and pins. Components that show the same message share one copy.
import type { Chat, Message, Room } from '@madang/chat'
import { signal } from '@preact/signals'
import { useEffect, useState } from 'preact/hooks'
import { nameOf, previewOf } from './content'
import { useTexts } from './context'

export interface Earlier { name: string; text: string }

const longestTimer = 2 ** 31 - 1 // ms

const copies = new WeakMap<Room, Map<number, Copy>>()

// Copy follows one message: its edits, its deletion, its expiry, and the clearing of the room.
class Copy {
  readonly message = signal<Message | undefined>(undefined)
  users = 0
  private loads = 0
  private timer = 0
  private readonly stops: (() => void)[]

  constructor(private readonly chat: Chat, private readonly room: Room, private readonly seq: number) {
    const readState = () => [chat.status, room.visibleFrom].join()
    let state = readState()
    const check = () => {
      if (state === readState()) return
      state = readState()
      void this.load() // the event revised leaves out changes that came without a connection
    }
    this.stops = [chat.on('change', check), room.on('revised', target => { if (target === seq) void this.load() })]
    void this.load()
  }

  stop(): void {
    for (const stop of this.stops) stop()
    this.loads++
    clearTimeout(this.timer)
  }

  private async load(): Promise<void> {
    const load = ++this.loads
    const isCleared = this.seq < (this.room.visibleFrom ?? 0)
    const found = isCleared ? undefined : await this.room.message(this.seq).catch(() => undefined)
    if (load !== this.loads) return
    const remaining = (found?.expiresAt ?? Infinity) - this.chat.now()
    this.message.value = remaining > 0 ? found : undefined
    clearTimeout(this.timer)
    if (remaining < longestTimer) this.timer = window.setTimeout(() => { this.message.value = undefined }, remaining)
  }
}

// follow reports each form of a message. It returns a function that stops. The copy ends with its last user.
function follow(chat: Chat, room: Room, seq: number, report: (message: Message | undefined) => void): () => void {
  const bySeq = copies.get(room) ?? new Map<number, Copy>()
  const copy = bySeq.get(seq) ?? new Copy(chat, room, seq)
  copies.set(room, bySeq.set(seq, copy))
  copy.users++
  const unsubscribe = copy.message.subscribe(report)
  return () => {
    unsubscribe()
    if (--copy.users > 0) return
    copy.stop()
    bySeq.delete(seq)
  }
}

// useEarlier returns the message with this seq. It is null while it loads, and if the message is gone.
export function useEarlier(chat: Chat, room: string, seq: number | undefined, loaded: Message | undefined): Earlier | null {
  const t = useTexts()
  const [earlier, set] = useState<Message>()
  useEffect(() => {
    set(undefined)
    return seq === undefined || loaded ? undefined : follow(chat, chat.room(room), seq, set)
  }, [chat, room, seq, !loaded])
  const message = loaded ?? earlier
  return message ? { name: nameOf(message.from, t), text: previewOf(message, t) } : null
}
