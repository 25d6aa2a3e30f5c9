// Read marks, and the line above the first unread message.

import type { Feed, Message, Room } from '@madang/chat'
import { useChat } from '@madang/chat/react'
import { useEffect, useState } from 'react'

/**
 * useUnreadLine returns the read mark as it was before the user began to watch. The line stays there while the mark moves on.
 * A message that arrives while the user watches gets no line. A lost connection does not remove the line.
 */
export function useUnreadLine({ unread, readUntil, role }: Room, isShown: boolean, isCurrent: boolean): number | undefined {
  const isWatching = isShown && isCurrent && role !== undefined
  const [state, setState] = useState<{ wasWatching: boolean; line?: number }>({ wasWatching: false })
  if (!state.wasWatching && state.line === undefined && unread > 0) setState({ wasWatching: isWatching, line: readUntil })
  else if (state.wasWatching !== isWatching) setState({ wasWatching: isWatching, line: isShown ? state.line : undefined })
  return state.line
}

/** firstUnreadOf returns the message below the line. If that may be older than the loaded ones, it has only the least seq. */
export function firstUnreadOf({ messages, hasOlder }: Feed, line: number | undefined, me: string): Partial<Pick<Message, 'key' | 'seq'>> | undefined {
  if (line === undefined) return undefined
  if (hasOlder && (messages[0]?.seq ?? Infinity) > line + 1) return { seq: line + 1 }
  return messages.find(({ seq = 0, from, event }) => seq > line && from.id !== me && !event)
}

/** useReadMark marks the loaded messages as read while the user sees their end. The broker may have newer ones. */
export function useReadMark({ id, role, unread, mentions }: Room, { messages }: Pick<Feed, 'messages'>, isAtEnd: boolean): void {
  const chat = useChat()
  const isOnline = chat.status === 'online'
  const newest = messages.findLast(({ seq, stream }) => seq !== undefined && stream !== 'open')?.seq // a mark would prevent the push at its end
  useEffect(() => {
    if (!isAtEnd || role === undefined || newest === undefined) return undefined
    const room = chat.room(id)
    room.markRead(newest)
    if (!isOnline || room.unread + room.mentions === 0) return undefined
    // Answers in threads and mentions in edits count as unread, and have no row. The mark passes them if no row is missing.
    let isWanted = true
    chat.call('history', { room: id, view: 'timeline', after: newest, limit: 1 }).then(page => {
      if (isWanted && page.messages.length === 0 && !page.more) room.markRead(page.head, { threads: true }) // no screen shows threads
    }, () => {}) // the count stays until the next message or connection
    return () => { isWanted = false }
  }, [chat, id, role, isAtEnd, isOnline, newest, unread, mentions])
}
