import type { Hub } from '../hub.js'
import { PagedList, pagerOf } from '../pages.js'
import { hasCode } from '../problem.js'
import type { Invitation, Invitations } from '../types/index.js'
import type { From, Listed } from '../wire.js'

interface ListedInvitation {
  room: string
  name?: string
  by: From
  ts: number
}

export class InvitationList extends PagedList<ListedInvitation, Invitation> implements Invitations {
  constructor(readonly hub: Hub) {
    const pager = pagerOf<ListedInvitation>(hub.calls, { method: 'invitations.list', items: 'invitations' })
    const orNone = (cursor: unknown) => pager(cursor).catch((error: unknown) => {
      if (!hasCode(error, 'unsupported')) throw error
      return { items: [], next: undefined } // an older node makes invited users members at once
    })
    super(hub.resources, orNone, ({ room, name, by, ts }) => ({ room, name: name || room, by: hub.people.of(by), at: ts }), Infinity)
  }

  async accept(room: string): Promise<void> {
    await this.write('room.join', { room })
    this.hub.list.add(await this.hub.calls.read<Listed>('room.get', { room }))
  }

  decline(room: string): Promise<void> {
    return this.write('invitations.remove', { room })
  }
}
