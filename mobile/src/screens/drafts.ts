// Texts that the user has typed and not yet sent. They are kept in chat.local, which a logout empties.

import type { Chat } from '@madang/chat'
import { useMemo, useSyncExternalStore } from 'react'

const savingPause = 500 // ms; each save blocks until it is on the disk

class Drafts {
  readonly #texts = new Map<string, string>()
  readonly #unsaved = new Set<string>()
  readonly #listeners = new Set<() => void>()
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(private readonly chat: Chat) {}

  get(room: string): string {
    const kept = this.#texts.get(room) ?? this.chat.local.get(`draft:${room}`)
    const text = typeof kept === 'string' ? kept : ''
    if (this.chat.me.id) this.#texts.set(room, text)
    return text
  }

  /** set saves an empty text at once. Otherwise a sent message could come back as a draft after a crash. */
  set(room: string, text: string): void {
    this.#texts.set(room, text)
    this.#unsaved.add(room)
    if (text) this.#timer ??= setTimeout(this.save, savingPause)
    else this.save()
  }

  readonly save = (): void => {
    clearTimeout(this.#timer)
    this.#timer = undefined
    if (this.chat.status === 'logged-out') return
    for (const room of this.#unsaved) {
      const text = this.get(room)
      if (text.trim()) this.chat.local.set(`draft:${room}`, text)
      else this.chat.local.remove(`draft:${room}`)
    }
    this.#unsaved.clear()
    for (const listener of this.#listeners) listener()
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }
}

const byChat = new WeakMap<Chat, Drafts>()

export function draftsOf(chat: Chat): Drafts {
  const drafts = byChat.get(chat) ?? new Drafts(chat)
  byChat.set(chat, drafts)
  return drafts
}

export function useDraft(chat: Chat, room: string): string {
  const drafts = useMemo(() => draftsOf(chat), [chat])
  return useSyncExternalStore(drafts.subscribe, () => drafts.get(room).trim())
}
