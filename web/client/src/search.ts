// The searches of a chat. Each returns its pages, and how to show an item of them.

import type { Hub } from './hub.js'
import { PagedList, pagerOf, type Pager } from './pages.js'
import { personOf } from './people.js'
import { foundMessage } from './room/messages.js'
import type { FoundRoom, Message, User } from './types/index.js'
import type { Entry, From, Listed, Profile } from './wire.js'

export type Search<Item, Shown> = [Pager<Item>, (item: Item) => Shown]

export function roomSearch({ calls }: Hub, text: string): Search<Listed, FoundRoom> {
  return [
    pagerOf(calls, { method: 'room.search', params: { q: text }, items: 'rooms' }),
    ({ room, name, members, attributes = {} }) => ({ id: room, name: name || room, members, attributes }),
  ]
}

export function messageSearch(hub: Hub, words: string, where: object | undefined): Search<Entry, Message> {
  return [
    pagerOf(hub.calls, { method: 'search', params: { q: words, ...where }, items: 'messages', cursor: 'cursor' }),
    entry => foundMessage(entry, hub),
  ]
}

/** FoundMessages follows the edits and deletions of its results while it has a listener. */
export class FoundMessages extends PagedList<Entry, Message> {
  override revised(room: string): void {
    if (this.items.some(message => message.room === room)) this.invalidate()
  }
}

export function userSearch({ calls, people }: Hub, text: string): Search<From, User> {
  const profiles = pagerOf<Profile>(calls, { method: 'user.search', params: { q: text }, items: 'users' })
  const users: Pager<From> = async cursor => {
    const { items, next } = await profiles(cursor)
    return { items: items.map(personOf), next }
  }
  return [people.learning(users), people.of]
}
