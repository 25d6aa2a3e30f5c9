// Opens the timeline of a room, and loads the message that a link or a search result asks for.
import type { Chat, Room } from '@madang/chat'
import { useSignal, type Signal } from '@preact/signals'
import { useEffect, useRef } from 'preact/hooks'
import { useApp } from './context'
import type { Panel } from './panel-frame'

const mostUnreadAtEnd = 50 // with more unread messages, the room opens at the first of them

export interface Progress {
  line: number // the place of the line "new messages", which stays while the read mark moves on
  isLoaded: boolean
  hasPreview?: boolean // until it is loaded, the timeline may have saved messages, which end at the newest known one
  problem?: unknown
}

export interface Opening extends Progress {
  retry: () => void
}

// useOpening asks for the timeline at once, so that the request goes out with the first packets of a connection.
// The read marks come with the list of rooms, and may then move the timeline. The caller must render at each change of the room.
export function useOpening(chat: Chat, room: Room): Opening {
  const { route: { target }, session } = useApp()
  const state = useSignal<Progress>({ line: 0, isLoaded: false })
  const tries = useSignal(0)
  const retry = () => { tries.value++ }

  useEffect(() => {
    const left = new AbortController()
    const { timeline } = room
    const hold = session.isBorrowed ? timeline.hold() : undefined // other parts of the page may show the same room
    const wanted = target.peek()?.room === room.id ? target.peek()?.seq : undefined
    const findStart = () => wanted ?? (chat.status === 'online' && room.unread > mostUnreadAtEnd ? room.readUntil : undefined)
    const begin = (start: number | undefined) => {
      state.value = { line: room.unread > 0 ? room.readUntil : 0, isLoaded: false, hasPreview: start === undefined }
    }
    const open = async () => {
      const guess = findStart()
      begin(guess)
      const listed = untilOnline(chat, left.signal).then(() => {
        left.signal.throwIfAborted()
        const start = findStart()
        begin(start)
        if (room.markedUnread) room.markRead(room.readUntil) // the feed moves no mark while the flag is set
        return start
      })
      const opened = hold && guess === undefined ? hold.opened : timeline.open(guess)
      await Promise.allSettled([listed, opened])
      const [start] = await Promise.all([listed, opened])
      left.signal.throwIfAborted()
      if (start === undefined) await timeline.newer() // it waits until the node's page has replaced the saved messages
      else if (start !== guess) await timeline.open(start)
    }
    const finish = (problem?: unknown) => { if (!left.signal.aborted) state.value = { line: state.peek().line, isLoaded: !problem, problem } }
    open().then(() => { finish() }, finish)
    return () => {
      left.abort()
      if (hold) hold.release()
      else timeline.close()
    }
  }, [room, tries.value])

  // A former member may have lost access, as in a deleted room. A new member has gained it.
  const isMember = room.role !== undefined
  const wasMember = useRef(isMember)
  useEffect(() => {
    if (isMember ? state.peek().problem : wasMember.current) retry()
    wasMember.current = isMember
  }, [isMember])
  useEffect(() => { if (room.denied) retry() }, [room.denied]) // a reader of a public room need not be a member

  return { ...state.value, retry }
}

// untilOnline also returns when the signal aborts.
function untilOnline(chat: Chat, signal: AbortSignal): Promise<void> {
  return new Promise(resolve => {
    const check = () => {
      if (chat.status !== 'online' && !signal.aborted) return
      stop()
      resolve()
    }
    const stop = chat.on('change', check)
    signal.addEventListener('abort', check)
    check()
  })
}

// useTarget loads the wanted message, and the feed scrolls to it. An answer that only its thread has opens that thread.
export function useTarget(room: Room, isLoaded: boolean, panel: Signal<Panel | null>): void {
  const { route: { target }, texts, ui: { overlay } } = useApp()
  const wanted = target.value
  useEffect(() => {
    if (!isLoaded || wanted?.room !== room.id) return
    const { seq } = wanted
    const isInTimeline = () => room.timeline.messages.some(message => message.seq === seq)
    const find = async () => {
      const message = await room.message(seq)
      if (target.peek() !== wanted) return
      if (message?.thread !== undefined && message.meta?.['in_room'] !== true) {
        panel.value = { kind: 'thread', seq: message.thread, answer: seq }
        return
      }
      await room.timeline.open(seq)
      if (!isInTimeline()) overlay.toast(() => texts.value.messageIsGone)
    }
    if (isInTimeline()) return
    void overlay.attempt(find).then(() => {
      if (target.peek() === wanted && !isInTimeline()) target.value = null
    })
  }, [wanted, isLoaded])
}
