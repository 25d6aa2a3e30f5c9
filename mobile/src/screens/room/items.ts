// Turns the messages of a room into the rows of its inverted list.

import type { Message } from '@madang/chat'
import { isSameDay, rowsOf, sharesName, sharesTime } from '@madang/chat/display'

export interface Item {
  message: Message
  startsDay: boolean
  /** The line "new messages" stands above this row. */
  startsUnread: boolean
  /** The first message of a group has the name and picture of its writer. */
  startsGroup: boolean
  /** Of a writer's messages in one minute, only the last has the time. */
  hasTime: boolean
  /** How many more people have joined, or were invited by the same user, right after this event. */
  others: number
}

/** itemsOf returns the newest message first. firstUnread is the key of the message below the line. */
export function itemsOf(all: readonly Message[], firstUnread: string | undefined): Item[] {
  const { messages, runs } = rowsOf(all)
  return messages.map((message, i) => {
    const [above, below] = [messages[i - 1], messages[i + 1]]
    const startsUnread = message.key === firstUnread
    return {
      message,
      startsDay: !above || !isSameDay(above.at, message.at),
      startsUnread,
      startsGroup: !above || startsUnread || !sharesName(above, message),
      hasTime: below?.status !== 'sent' || below.key === firstUnread || !sharesTime(message, below),
      others: (runs.get(message.key)?.length ?? 1) - 1,
    }
  }).reverse()
}
