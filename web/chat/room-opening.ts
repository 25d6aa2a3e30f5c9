// Opens the timeline of a room, and loads the message that a link or a search result asks for.
import type { Chat, Room } from '@madang/chat'
import { useSignal, type Signal } from '@preact/signals'
import { useEffect, useRef } from 'preact/hooks'
import { useValue } from '../ui/live'
import { useApp } from './context'
import type { Panel } from './panel-frame'

const mostUnreadAtEnd = 50 // with more unread messages, the room opens at the first of them

export interface Progress {
  line: number // the place of the line "new messages", which stays while the read mark moves on
  isLoaded: boolean
  problem?: unknown
}

export interface Opening extends Progress {
  wasOffline: boolean // the timeline has the messages of an earlier visit until it is loaded
retry: () => void
}

// useOpening waits for the list of rooms, which has the read marks. The caller must render at each change of the room.
export function useOpening(chat: Chat, room: Room): Opening {
  const { target } = useApp().route
  const status = useValue(chat, c => c?.status)
  const isListed = status !== 'connecting'
  const state = useSignal<Progress>({ line: 0, isLoaded: false })
  const tries = useSignal(0)
  const retry = () => { tries.value++ }
  const wasOffline = useRef(false)
  wasOffline.current ||= status === 'offline'

  useEffect(() => {
    if (!isListed) return undefined
    let hasLeft = false
    const wanted = target.peek()?.room === room.id ? target.peek()?.seq : undefined
    const line = room.unread > 0 ? room.readUntil : 0
    const finish = (problem?: unknown) => { if (!hasLeft) state.value = { line, isLoaded: !problem, problem } }
    state.value = { line, isLoaded: false }
    if (room.markedUnread) room.markRead(room.readUntil) // the feed moves no mark while the flag is set
    room.timeline.open(wanted ?? (room.unread > mostUnreadAtEnd ? room.readUntil : undefined)).then(() => { finish() }, finish)
    return () => {
      hasLeft = true
      room.timeline.close()
    }
  }, [room, isListed, tries.value])

  // A former member may have lost access, as in a deleted room. A new member has gained it.
  const isMember = room.role !== undefined
  const wasMember = useRef(isMember)
  useEffect(() => {
    if (isMember ? state.peek().problem : wasMember.current) retry()
    wasMember.current = isMember
  }, [isMember])

  return { ...state.value, wasOffline: wasOffline.current, retry }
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
