// Finds out whom a message reaches. Its field mentions can have any ids, and the broker notifies only members.
import type { List, Member, Room, User } from '@madang/chat'
import { wholeRoom } from '@madang/chat/display'
import { useEffect, useState } from 'preact/hooks'

const trustedFor = 60_000 // ms
const mostSearches = 20 // for one room within that time, since a hostile writer can name any number of ids
const nobody: readonly User[] = []

const searchesByRoom = new WeakMap<Room, { at: number; size: unknown; lists: Map<string, List<Member>> }>()

// search returns the first page of the members with a text in their id or name. It is undefined if the node does not say.
async function search(room: Room, text: string): Promise<List<Member> | undefined> {
  let searches = searchesByRoom.get(room)
  if (!searches || searches.size !== room.members || Date.now() - searches.at > trustedFor) {
    searches = { at: Date.now(), size: room.members, lists: new Map() }
    searchesByRoom.set(room, searches)
  }
  const { lists } = searches
  if (!lists.has(text) && lists.size < mostSearches) lists.set(text, room.findMembers(text))
  const list = lists.get(text)
  return list?.load().then(
    () => list,
    () => undefined,
  )
}

async function membersAmong(room: Room, ids: readonly string[]): Promise<User[]> {
  const named = ids.filter(id => id !== wholeRoom.id)
  const first = named.length > 0 ? await search(room, '') : undefined
  const others = first?.hasMore ? await Promise.all(named.map(id => search(room, id))) : []
  const members = [first, ...others].flatMap(list => list?.items ?? []).map(({ user }) => user)
  return [...members, wholeRoom].filter(({ id }) => ids.includes(id))
}

// useMentioned returns the members and wholeRoom among the ids, as soon as the node has named the members.
export function useMentioned(room: Room | undefined, ids: readonly string[] = []): readonly User[] {
  const [users, setUsers] = useState(nobody)
  useEffect(() => {
    if (!room || ids.length === 0) return undefined
    let isCurrent = true
    void membersAmong(room, ids).then(found => {
      if (isCurrent) setUsers(found)
    })
    return () => {
      isCurrent = false
    }
  }, [room, ids.join()])
  return ids.length > 0 ? users : nobody
}
