import { createService, createToken } from '@madang/chat/server'

const chat = createService({ url: process.env.MADANG_URL, key: process.env.MADANG_KEY })

/** @param {{ id: string, moderators: string[] }} stream */
export function openChat({ id, moderators }) {
  const members = moderators.map(user => ({ user, role: /** @type {const} */ ('operator') }))
  return chat.call('room.put', { room: id, kind: 'public', guest: 'read', members, max_length: 300, no_files: true })
}

/** @param {{ id: string, name: string, level: number } | undefined} user */
export const loginOf = user =>
  user ? createToken({ secret: process.env.MADANG_SECRET, user: user.id, name: user.name, level: user.level }) : null
