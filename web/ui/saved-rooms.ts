// The rooms and messages that a browser saves for one node. They belong to one user; the next user's rooms replace them.
import type { Options } from '@madang/chat'
import { createCache } from '@madang/chat/cache'
import { Database } from '@madang/chat/parts'
import { BrowserShelf, readContent, table, type Content, type Owner } from './shelf'

const patience = 2000 // ms for which the start waits for the database

export class SavedRooms {
  private readonly name: string
  private isOn = false
  private database: Database | undefined
  private content: Content | undefined // as load has read it, until a chat takes it

  constructor(scope: string) {
    this.name = `madang-chat:${scope}rooms`
  }

  get owner(): Owner | undefined {
    return this.content?.head
  }

  // load turns saving on, and reads the rooms for the next chat. It never fails.
  async load(): Promise<void> {
    this.isOn = true
    const read = this.open()
      .transact('readonly', readContent)
      .catch(() => undefined)
    this.content = await Promise.race([read, new Promise<undefined>(resolve => setTimeout(resolve, patience))])
  }

  // optionsFor returns the option of connect that saves the rooms of a chat.
  optionsFor(login: string): Pick<Options, 'cache'> {
    if (!this.isOn) return {}
    const database = this.open()
    const attach = (session: object) => {
      const { namespace, me } = session as { namespace: string; me: { id: string } }
      const user = `${namespace}/${me.id}`
      const shelf = new BrowserShelf(database, { user, login }, this.content)
      this.content = undefined
      return createCache(shelf, user).attach(session)
    }
    return { cache: { attach } }
  }

  // forget deletes the database, also if saving is off now. The present chats of all tabs then write no more.
  async forget(): Promise<void> {
    this.content = undefined
    this.close()
    await new Promise(resolve => {
      const request = indexedDB.deleteDatabase(this.name)
      request.onsuccess = request.onerror = resolve
      setTimeout(resolve, patience) // the deletion goes on when a tab that blocks it has closed the database
    }).catch(() => undefined) // a browser that refuses storage has saved nothing
  }

  close(): void {
    this.database?.close()
    this.database = undefined
  }

  private open(): Database {
    this.database ??= new Database(this.name, table, () => {
      this.content = this.database = undefined
    })
    this.database.open().catch(() => undefined) // Each transaction tries again.
    return this.database
  }
}
