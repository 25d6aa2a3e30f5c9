// Hooks that read through calls what the operator has no subscription for. Each reads again after a reconnect.
import type { Chat } from '@madang/chat'
import { isMessage, type Entry, type Synced, type SyncedRoom } from '@madang/chat/api'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useValue } from '../../ui/live'
import { roomOf } from '../wire'
import { useDesk } from './context'
import { conversationOf, isVisitor, textIn } from './desk'
import type { Texts } from './texts'
import { lineOf } from './visitor'

const roomsPerSync = 100
const entriesPerPreview = 4
const revisionEvery = 4000 // ms

export const useIsOnline = (): boolean => useValue(useDesk().chat, chat => chat?.status === 'online')

type Heads = readonly (readonly [id: string, seq: number | undefined])[]

const seqOf = (seq: number | undefined) => Number.isSafeInteger(seq) ? seq ?? 0 : 0

// syncAfter reads the entries of conversations after their seqs.
async function syncAfter(chat: Chat, heads: Heads): Promise<SyncedRoom[]> {
  const found: SyncedRoom[] = []
  for (let i = 0; i < heads.length; i += roomsPerSync) {
    const rooms = Object.fromEntries(heads.slice(i, i + roomsPerSync).map(([id, seq]) => [roomOf(id), Math.max(0, seqOf(seq))]))
    found.push(...(await chat.call<Synced>('sync', { rooms, limit: 1000 })).rooms)
  }
  return found
}

// useRevision returns a number that rises when one of the conversations is erased, or gets an edit or a deletion after its
// seq. It polls while the page is visible, because neither changes a ticket, and a closed conversation has none.
export function useRevision(heads: Heads): number {
  const { chat } = useDesk()
  const isOnline = useIsOnline()
  const [revision, setRevision] = useState(0)
  const watched = useRef(heads)
  watched.current = heads
  useEffect(() => {
    if (!isOnline) return undefined
    const read = new Map<string, number>() // by conversation, the newest seq; -1 if it is erased
    const timer = setInterval(() => {
      if (document.hidden) return
      const wanted = [...new Map(watched.current)].map(([id, seq]) => [id, read.get(id) ?? seq] as const).filter(([, seq]) => seq !== -1)
      syncAfter(chat, wanted).then(rooms => {
        for (const { room, to, messages, error } of rooms) {
          const isGone = error?.code === 'not_found'
          if (error && !isGone) continue
          read.set(conversationOf(room), isGone ? -1 : to)
          if (isGone || messages.some(({ type }) => type === 'edit' || type === 'delete')) setRevision(old => old + 1)
        }
      }, () => undefined) // the next poll asks again
    }, revisionEvery)
    return () => { clearInterval(timer) }
  }, [isOnline])
  return revision
}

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

export interface Preview { version: string; isGone: boolean; name: string | undefined; at: number | undefined; text: (t: Texts) => string }

function previewOf({ messages, error }: SyncedRoom, version: string): Preview {
  const written = error ? [] : messages.filter(entry => isMessage(entry) && !entry.deleted)
  const last = written.findLast(({ type }) => type === 'text') ?? written.at(-1)
  const text = (t: Texts) => {
    if (!last) return ''
    const { data } = messages.findLast(({ type, target }) => type === 'edit' && target === last.seq) ?? last
    return lineOf(last, t) ?? (typeof data === 'string' ? data : textIn(data, 'text') || (last.files ? t.files.shared : ''))
  }
  return { version, text, isGone: error?.code === 'not_found', at: last?.ts, name: written.findLast(({ from }) => isVisitor(from.user))?.from.name }
}

// usePreviews returns the last message of conversations, which are given with their heads. It reads a conversation
// again when its head moves, and after an edit or a deletion.
export function usePreviews(heads: Heads): ReadonlyMap<string, Preview> {
  const { chat } = useDesk()
  const isOnline = useIsOnline()
  const revision = useRevision(heads)
  const [known, setKnown] = useState(new Map<string, Preview>())
  useEffect(() => {
    if (!isOnline) return
    const versions = new Map(heads.map(([id, head]) => [id, [head, revision].join()]))
    const stale = heads.filter(([id]) => known.get(id)?.version !== versions.get(id))
    if (stale.length === 0) return
    syncAfter(chat, stale.map(([id, head]) => [id, seqOf(head) - entriesPerPreview])).then(rooms => {
      const found = rooms.map(room => [conversationOf(room.room), previewOf(room, versions.get(conversationOf(room.room)) ?? '')] as const)
      setKnown(old => new Map([...old, ...found]))
    }, () => undefined) // the rows stay without their text until the next change
  }, [heads.join(), revision, isOnline])
  return known
}
