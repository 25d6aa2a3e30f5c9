// The entry @madang/chat/cache: saved rooms and messages, for apps that start without a network.

import type { Session } from '../session.js'
import type { Cache } from '../types/index.js'
import { Archive } from './archive.js'
import { ChatKeeper } from './keeper.js'
import type { Shelf } from './shelf.js'

export * from './shelf.js'
export type { Shelf as CacheStore } from './shelf.js'

export interface ShelfCache extends Cache {
  /** flush returns when the shelf has all changes. Without it, they are written within 250 ms. */
  flush(): Promise<void>
  /** close flushes, and then uses the shelf no more. */
  close(): Promise<void>
}

/** createCache returns the option cache of connect. The user is named as in Login.user; the chat of another user gets no cache. */
export function createCache(shelf: Shelf, user: string): ShelfCache {
  const [id = '', namespace] = user.split('/').reverse()
  const archive = new Archive(shelf, id)
  let keeper: ChatKeeper | undefined
  let closed: Promise<void> | undefined

  const flush = () => {
    keeper?.collect()
    return closed ?? archive.write()
  }

  return {
    attach(session: Session) {
      if (closed || session.me.id !== id || (namespace ?? session.namespace) !== session.namespace) return undefined
      keeper?.stop()
      return keeper = new ChatKeeper(session, archive)
    },
    flush,
    close() {
      keeper?.stop()
      return closed ??= archive.write()
    },
  }
}
