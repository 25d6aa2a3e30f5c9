import type { Calls } from './calls.js'
import { Loader, type Resources } from './resource.js'
import { isObject } from './shape.js'
import type { List } from './types/index.js'

/** Part is one page of a list. next is missing on the last page. */
export interface Part<Item> {
  items: Item[]
  next: unknown
}

/** Pager returns the page that begins at a cursor, or the first one. */
export type Pager<Item> = (cursor: unknown) => Promise<Part<Item>>

/** Query describes a call that returns a list in pages. */
export interface Query<Item> {
  method: string
  params?: object
  /** The key of the answer that has the items. */
  items: string
  /** The parameter that takes the cursor. Default: after. */
  cursor?: string
  /** Whether each page has its items in the opposite order. */
  isReversed?: boolean
  /** Reports whether an item belongs to the list. By default all do. */
  keeps?: (item: Item) => boolean
}

export function pagerOf<Item>(calls: Pick<Calls, 'read'>, query: Query<Item>): Pager<Item> {
  return async cursor => {
    const page = await calls.read<Record<string, unknown>>(query.method, { ...query.params, [query.cursor ?? 'after']: cursor })
    const items = (page[query.items] as Item[]).filter(query.keeps ?? isObject)
    return { items: query.isReversed ? items.reverse() : items, next: page['more'] ? page['next'] : undefined }
  }
}

/** listAll returns the items of all pages. */
export async function* listAll<Item, Shown>(pager: Pager<Item>, show: (item: Item) => Shown): AsyncGenerator<Shown> {
  let cursor: unknown
  do {
    const { items, next } = await pager(cursor)
    yield* items.map(show)
    cursor = next
  } while (cursor !== undefined)
}

/** PagedList keeps the items as the broker sent them, so that it can show them with the present names of users. */
export class PagedList<Item, Shown> extends Loader implements List<Shown> {
  #part: Part<Item> = { items: [], next: undefined }
  #wanted: number // the least number of items to load
  #shown: { items: readonly Shown[]; part: Part<Item>; renames: number } | undefined
  #adding: Promise<void> | undefined

  /** With wanted = Infinity the list loads all pages at once. */
  constructor(shared: Resources, readonly pager: Pager<Item>, readonly show: (item: Item) => Shown, wanted = 1) {
    super(shared)
    this.#wanted = wanted
  }

  get items(): readonly Shown[] {
    this.use()
    const { renames } = this.shared.people
    if (this.#shown?.part !== this.#part || this.#shown.renames !== renames) {
      this.#shown = { items: this.#part.items.map(this.show), part: this.#part, renames }
    }
    return this.#shown.items
  }

  get hasMore(): boolean {
    this.use()
    return this.#part.next !== undefined
  }

  more(): Promise<void> {
    return this.#adding ??= this.#add().finally(() => { this.#adding = undefined })
  }

  protected async fetch(): Promise<void> {
    let part = await this.pager(undefined)
    while (part.next !== undefined && part.items.length < this.#wanted) part = await this.#extend(part)
    this.#part = part
  }

  protected override clear(): void {
    this.#part = { items: [], next: undefined }
  }

  async #add(): Promise<void> {
    await this.load()
    const before = this.#part
    let part = before
    while (part.next !== undefined && part.items.length === before.items.length) part = await this.#extend(part) // a page may be empty
    this.#wanted = Math.max(this.#wanted, part.items.length)
    if (this.#part !== before) return this.reload() // the list was replaced meanwhile
    this.#part = part
    this.changed()
  }

  async #extend(part: Part<Item>): Promise<Part<Item>> {
    const { items, next } = await this.pager(part.next)
    return { items: [...part.items, ...items], next }
  }
}
