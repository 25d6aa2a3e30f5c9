import { PagedList, pagerOf } from '../pages.js'
import type { Member } from '../types/index.js'
import type * as wire from '../wire.js'
import type { Channel } from './channel.js'

export type MemberList = PagedList<wire.Member, Member>

/** memberListOf lists the members of a room, or those with a text in their id or name. */
export function memberListOf(channel: Channel, text = ''): MemberList {
  const { people, resources } = channel.hub
  const pager = pagerOf<wire.Member>(channel, { method: 'members', params: text ? { q: text } : {}, items: 'members' })
  return new PagedList(resources, people.learning(pager), member => ({
    user: people.of(member),
    role: member.role,
    joinedAt: member.joined_at,
    muted: member.muted_until !== undefined,
  }))
}
