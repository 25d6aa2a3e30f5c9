import { PagedList, pagerOf, type Pager } from '../pages.js'
import { hasCode } from '../problem.js'
import type { Member } from '../types/index.js'
import type * as wire from '../wire.js'
import type { Channel } from './channel.js'

export type MemberList = PagedList<wire.Member, Member>

/** memberListOf lists the members of a room, or those with a text in their id or name. */
export function memberListOf(channel: Channel, text = ''): MemberList {
  const { people, resources } = channel.hub
  const pager = text ? searchPager(channel, text) : pagerOf<wire.Member>(channel, { method: 'members', items: 'members' })
  return new PagedList(resources, people.learning(pager), member => ({
    user: people.of(member),
    role: member.role,
    joinedAt: member.joined_at,
    muted: member.muted_until !== undefined,
  }))
}

/** searchPager filters the pages itself if the node is too old to search. */
function searchPager(channel: Channel, text: string): Pager<wire.Member> {
  const found = pagerOf<wire.Member>(channel, { method: 'members', params: { q: text }, items: 'members' })
  const all = pagerOf<wire.Member>(channel, { method: 'members', params: { limit: 1000 }, items: 'members' })
  return async cursor => {
    try {
      return await found(cursor)
    } catch (error) {
      if (!hasCode(error, 'bad_payload')) throw error
      const { items, next } = await all(cursor)
      return { items: items.filter(({ user, name = '' }) => `${user}\n${name}`.toLowerCase().includes(text.toLowerCase())), next }
    }
  }
}
