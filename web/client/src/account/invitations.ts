import type { Hub } from '../hub.js'
import { PagedList, pagerOf } from '../pages.js'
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
    super(hub.resources, pager, ({ room, name, by, ts }) => ({ room, name: name || room, by: hub.people.of(by), at: ts }), Infinity)
  }

  async accept(room: string): Promise<void> {
    await this.write('room.join', { room })
    this.hub.list.add(await this.hub.calls.read<Listed>('room.get', { room }))
  }

  decline(room: string): Promise<void> {
    return this.write('invitations.remove', { room })
  }
}
