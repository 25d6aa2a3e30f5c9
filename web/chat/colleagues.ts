import type { Chat, User } from '@madang/chat'
import { useEffect, useState } from 'preact/hooks'

const mostGroups = 5

// useColleagues returns the first members of the user's most recent groups. Only admins may list all users of a node.
export function useColleagues(chat: Chat, isWanted: boolean): readonly User[] {
  const [users, setUsers] = useState<readonly User[]>([])
  const groups = chat.rooms.filter(room => !room.peer && !room.managed).slice(0, mostGroups)
  useEffect(() => {
    if (!isWanted) return
    const lists = groups.map(room => room.findMembers(''))
    void Promise.allSettled(lists.map(list => list.load())).then(() => {
      const members = lists.flatMap(list => list.items.map(({ user }) => user))
      const accounts = members.filter(({ id }) => !id.includes('~')) // Guests and services have no direct rooms.
      setUsers(accounts.sort((a, b) => a.name.localeCompare(b.name)))
    })
  }, [chat, isWanted, groups.length])
  return isWanted ? users : []
}
