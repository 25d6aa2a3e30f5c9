import { contentOf, type Item } from '../item.js'
import type { Message } from '../types/index.js'
import type { History } from './history.js'
import { messageOf, sentMessage, type Scene } from './messages.js'
import type { Row } from './row.js'

/** Shown makes the messages of a view from its rows and the user's unsent items. A row that has not changed keeps its object. */
export class Shown {
  #built = new WeakMap<Row, Message>()

  /** forget builds one row again the next time, or all of them. */
  forget(row?: Row): void {
    if (row) this.#built.delete(row)
    else this.#built = new WeakMap()
  }

  messages(rows: readonly Row[], items: readonly Item[], history: History, scene: Scene): Message[] {
    const changes = new Map<string | number, Item[]>() // by the seq or the cid of the message that they change
    const unsent: Item[] = []
    for (const item of items) {
      const { target, thread, meta } = contentOf(item)
      const changed = item.follows ?? target
      if (changed !== undefined) changes.set(changed, [...changes.get(changed) ?? [], item])
      else if (history.shows({ type: 'text', thread, meta })) unsent.push(item) // an item of a reserved type shows its refusal
    }

    const stored = rows.map(row => this.#message(row, changes.get(row.entry.seq), scene))
    // A message can arrive, live or in a page of history, before its acknowledgement.
    const pending = unsent.filter(item => item.refused || !stored.some(({ key }) => key === item.cid))
    return [...stored, ...pending.map(item => sentMessage(item, changes.get(item.seq ?? item.cid) ?? [], scene))]
  }

  /** message returns a row that is not among the rows of the view. */
  message(row: Row, items: readonly Item[], scene: Scene): Message {
    const changes = items.filter(item => contentOf(item).target === row.entry.seq)
    return this.#message(row, changes.length > 0 ? changes : undefined, scene)
  }

  #message(row: Row, changes: readonly Item[] | undefined, scene: Scene): Message {
    if (changes) return messageOf(row, changes, scene)
    const message = this.#built.get(row) ?? messageOf(row, [], scene)
    this.#built.set(row, message)
    return message
  }
}
