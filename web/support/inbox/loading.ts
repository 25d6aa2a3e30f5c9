// Hooks that read through calls what the operator has no subscription for. Each reads again after a reconnect.
import { isMessage, type Entry, type Synced, type SyncedRoom } from '@madang/chat/api'
import { useEffect, useState } from 'preact/hooks'
import { useValue } from '../../ui/live'
import { roomOf } from '../wire'
import { useDesk } from './context'
import { conversationOf, isVisitor, textIn } from './desk'
import type { Texts } from './texts'
import { lineOf } from './visitor'

const roomsPerSync = 100
const entriesPerPreview = 4

export const useIsOnline = (): boolean => useValue(useDesk().chat, chat => chat?.status === 'online')

export interface Pages { entries: Entry[]; status: 'loading' | 'ready' | 'failed'; problem?: unknown; more?: (() => void) | undefined }

// usePages reads the pages of a call that returns messages. It starts again when version changes, after delay ms.
export function usePages(method: string, params: object, cursorName: string, version: string, delay = 0): Pages {
  const { chat } = useDesk()
  const isOnline = useIsOnline()
  const [wanted, setWanted] = useState(1)
  const [pages, setPages] = useState<Pages>({ entries: [], status: 'loading' })
  useEffect(() => {
    if (!isOnline) return undefined
    let isCurrent = true
    const load = async (): Promise<Pages> => {
      const entries: Entry[] = []
      let cursor: unknown
      for (let filled = 0; filled < wanted && isCurrent;) {
        const page = await chat.call<{ messages: Entry[]; more: boolean; next?: unknown }>(method, { ...params, [cursorName]: cursor })
        entries.push(...page.messages)
        if (!page.more) return { entries, status: 'ready' }
        if (page.messages.length > 0) filled++ // the node may end a page before it finds a message
        cursor = page.next
      }
      return { entries, status: 'ready', more: () => { setWanted(wanted + 1) } }
    }
    const timer = setTimeout(() => {
      void load().catch((problem: unknown): Pages => ({ entries: [], status: 'failed', problem })).then(found => { if (isCurrent) setPages(found) })
    }, delay)
    return () => {
      isCurrent = false
      clearTimeout(timer)
    }
  }, [wanted, version, isOnline])
  return pages
}

export interface Preview { head: number; isGone: boolean; name: string | undefined; at: number | undefined; text: (t: Texts) => string }

function previewOf({ messages, error }: SyncedRoom, head: number): Preview {
  const written = error ? [] : messages.filter(entry => isMessage(entry) && !entry.deleted)
  const last = written.findLast(({ type }) => type === 'text') ?? written.at(-1)
  const text = (t: Texts) => {
    if (!last) return ''
    return lineOf(last, t) ?? (typeof last.data === 'string' ? last.data : textIn(last.data, 'text') || (last.files ? t.files.shared : ''))
  }
  return { head, text, isGone: error?.code === 'not_found', at: last?.ts, name: written.findLast(({ from }) => isVisitor(from.user))?.from.name }
}

// usePreviews returns the last message of conversations, which are given with their heads. It reads a conversation
// again when its head moves.
export function usePreviews(heads: [string, number | undefined][]): ReadonlyMap<string, Preview> {
  const { chat } = useDesk()
  const isOnline = useIsOnline()
  const [known, setKnown] = useState(new Map<string, Preview>())
  useEffect(() => {
    const stale = heads
      .map(([id, head]) => [id, Number.isSafeInteger(head) ? head ?? 0 : 0] as const)
      .filter(([id, head]) => known.get(id)?.head !== head)
    while (isOnline && stale.length > 0) {
      const part = new Map(stale.splice(0, roomsPerSync))
      const rooms = Object.fromEntries([...part].map(([id, head]) => [roomOf(id), Math.max(0, head - entriesPerPreview)]))
      chat.call<Synced>('sync', { rooms, limit: 1000 }).then(synced => {
        const found = synced.rooms.map(room => [conversationOf(room.room), previewOf(room, part.get(conversationOf(room.room)) ?? 0)] as const)
        setKnown(old => new Map([...old, ...found]))
      }, () => undefined) // the rows stay without their text until the next change
    }
  }, [heads.join(), isOnline])
  return known
}
