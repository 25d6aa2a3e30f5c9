import { createService, createToken } from '@madang/chat/server'

const chat = createService({ url: process.env.MADANG_URL, key: process.env.MADANG_KEY })

const rules = { kind: 'public', guest: 'read', frozen: false, slow_mode: 2, max_length: 300, no_files: true }
/** @param {string[]} moderators */
const staff = moderators => moderators.map(user => ({ user, role: /** @type {const} */ ('operator') }))

/** @param {{ id: string, moderators: string[] }} stream */
export const openChat = ({ id, moderators }) =>
  chat.call('room.put', { room: id, ...rules, members: staff(moderators) })

/** @param {{ id: string, name: string, level: number } | undefined} user */
export const loginOf = user =>
  user ? createToken({ secret: process.env.MADANG_SECRET, user: user.id, name: user.name, level: user.level }) : null
