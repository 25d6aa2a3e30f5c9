// The shelf of the library's cache, on IndexedDB. It has all rows in memory too, because the cache reads synchronously.
import { cacheFormat, type Shelf, type ShelfChange } from '@madang/chat/cache'
import { resultOf, type Database } from '@madang/chat/parts'

export const table = 'rows'
const headKey = 'head'

// Owner says whose rooms are saved. user is NAMESPACE/ID, and login names the way by which the user came in.
export interface Owner {
  user: string
  login: string
}

// The revision changes with each write, so a tab notices that another tab has written.
interface Head extends Owner {
  format: number
  revision: string
}

type Kind = 'room' | 'person' | 'message'
type Row = [kind: Kind, id: string, seq: number, json: string] // its first three fields are its key

export interface Content {
  head: Head
  rows: Row[]
}

// readContent returns nothing if the database is empty or has another format.
export async function readContent(store: IDBObjectStore): Promise<Content | undefined> {
  const allRows = IDBKeyRange.lowerBound([]) // arrays sort after texts
  const [head, rows] = await Promise.all([
    resultOf(store.get(headKey) as IDBRequest<Head | undefined>),
    resultOf(store.getAll(allRows) as IDBRequest<Row[]>),
  ])
  return head?.format === cacheFormat ? { head, rows } : undefined
}

const messagesOf = (room: string) => IDBKeyRange.bound(['message', room, 0], ['message', room, Infinity])

function rowsOf({ rooms, people, messages }: ShelfChange): Row[] {
  return [
    ...rooms.map(({ id, json }): Row => ['room', id, 0, json]),
    ...people.map(({ id, json }): Row => ['person', id, 0, json]),
    ...messages.map(({ room, seq, json }): Row => ['message', room, seq, json]),
  ]
}

// BrowserShelf belongs to one chat. Tabs share the database, and the changes of two chats do not fit together.
// So a tab writes a change only on top of its own last write. Otherwise it replaces the whole content, once it has the focus.
export class BrowserShelf implements Shelf {
  private readonly memory: Record<Kind, Map<string, Map<number, Row>>> = {
    room: new Map(),
    person: new Map(),
    message: new Map(),
  }
  private revision: string | undefined

  constructor(
    private readonly database: Database,
    private readonly owner: Owner,
    content?: Content,
  ) {
    if (content?.head.user !== owner.user) return
    this.revision = content.head.revision
    this.remember(content.rows)
  }

  rooms(): ReturnType<Shelf['rooms']> {
    return this.all('room').map(([, id, , json]) => ({ id, json, seen: 0 }))
  } // the cache reads seen from the JSON
  people(): ReturnType<Shelf['people']> {
    return this.all('person').map(([, id, , json]) => ({ id, json }))
  }

  messages(room: string): ReturnType<Shelf['messages']> {
    return [...(this.memory.message.get(room) ?? [])].sort(([a], [b]) => a - b).map(([, [, , , json]]) => ({ json }))
  }

  // write never fails. Where the database is forbidden, full or deleted, the chat goes on in memory.
  async write(change: ShelfChange): Promise<void> {
    for (const id of change.emptiedRooms) this.memory.message.delete(id)
    for (const id of change.removedRooms) this.memory.room.delete(id)
    for (const id of change.removedPeople) this.memory.person.delete(id)
    for (const { room, seq } of change.removedMessages) this.memory.message.get(room)?.delete(seq)
    this.remember(rowsOf(change))
    this.revision = await this.database.transact('readwrite', store => this.store(store, change)).catch(() => undefined)
  }

  // store returns the new revision, if it has written.
  private async store(store: IDBObjectStore, change: ShelfChange): Promise<string | undefined> {
    const head = await resultOf(store.get(headKey) as IDBRequest<Head | undefined>)
    const isOwn = head !== undefined && head.revision === this.revision
    if (head && !isOwn && !document.hasFocus()) return undefined
    if (!isOwn) store.clear()
    for (const id of change.emptiedRooms) store.delete(messagesOf(id))
    for (const id of change.removedRooms) store.delete(['room', id, 0])
    for (const id of change.removedPeople) store.delete(['person', id, 0])
    for (const { room, seq } of change.removedMessages) store.delete(['message', room, seq])
    for (const row of isOwn ? rowsOf(change) : [...this.all('room'), ...this.all('person'), ...this.all('message')])
      store.put(row, row.slice(0, 3))
    const revision = crypto.getRandomValues(new Uint32Array(2)).join()
    store.put({ ...this.owner, format: cacheFormat, revision } satisfies Head, headKey)
    return revision
  }

  private all(kind: Kind): Row[] {
    return [...this.memory[kind].values()].flatMap(rows => [...rows.values()])
  }

  private remember(rows: Row[]): void {
    for (const row of rows) {
      const [kind, id, seq] = row
      this.memory[kind].set(id, (this.memory[kind].get(id) ?? new Map<number, Row>()).set(seq, row))
    }
  }
}
