import type { Hub } from '../hub.js'
import { PagedList, pagerOf } from '../pages.js'
import type { People } from '../people.js'
import { isMessage } from '../room/row.js'
import { isObject } from '../shape.js'
import type { Broadcast, Broadcasts } from '../types/index.js'
import type { Broadcasted } from '../wire.js'

export function broadcastOf({ seq, from, ts, type, data, meta }: Broadcasted, people: People): Broadcast {
  return { seq, from: people.of(from), at: ts, type, data, ...isObject(meta) && { meta } }
}

export class BroadcastList extends PagedList<Broadcasted, Broadcast> implements Broadcasts {
  constructor({ resources, calls, people }: Hub) {
    const pager = pagerOf<Broadcasted>(calls, { method: 'broadcast.list', items: 'messages', cursor: 'before', isReversed: true, keeps: isMessage })
    super(resources, pager, entry => broadcastOf(entry, people))
  }

  post(data: unknown, type?: string): Promise<void> {
    return this.write('broadcast.post', { data, type })
  }
}
