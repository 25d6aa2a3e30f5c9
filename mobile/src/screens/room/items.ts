// Turns the messages of a room into the rows of its inverted list.

import type { Message } from '@madang/chat'
import { dayOf } from '../words'

const longestPause = 5 * 60_000 // ms between two messages of one group
const mostOthers = 19 // so that each page of history adds a row, and the list asks for the next one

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

const minuteOf = ({ at }: Message) => Math.floor(at / 60_000)

function continuesRun({ message: first, others }: Item, { event, from }: Message): boolean {
  if (event?.type !== first.event?.type || others >= mostOthers || event?.user?.id === first.event?.user?.id) return false
  return event?.type === 'joined' || (event?.type === 'invited' && from.id === first.from.id)
}

/** itemsOf returns the newest message first. firstUnread is the key of the message below the line. */
export function itemsOf(all: readonly Message[], firstUnread: string | undefined): Item[] {
  const messages = all.filter(({ event, deleted }) => !(event && deleted))
  const items: Item[] = []
  let lastDay: number | undefined
  for (const message of messages) {
    const above = items.at(-1)
    const before = above?.message
    const day = dayOf(message.at)
    const startsDay = !before || day !== lastDay
    lastDay = day
    if (above && !startsDay && continuesRun(above, message)) {
      above.others++
      continue
    }
    const startsUnread = message.key === firstUnread
    const continues = !startsDay && !startsUnread && !before.event && !message.event
      && before.from.id === message.from.id && message.at - before.at <= longestPause
    if (above && continues && message.status === 'sent' && minuteOf(before) === minuteOf(message)) above.hasTime = false
    items.push({ message, startsDay, startsUnread, startsGroup: !continues, hasTime: true, others: 0 })
  }
  return items.reverse()
}
