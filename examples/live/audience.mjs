// A simulated audience: fans who write and cheer, a referee who pins the rules, one spammer to ban, and a raid.
import { setTimeout as sleep } from 'node:timers/promises'
import { connect, request } from '@madang/chat'
import { openLive } from '@madang/chat/live'
import { loginOf } from './chat.mjs'

const colours = ['red', 'yellow', 'green', 'blue', 'purple']
const nicknames = ['Rocket', 'Pebble', '구슬', 'Comet', 'ビー玉', 'Turbo', 'Glass', 'Orbit']
const remarks = [
  'go %!',
  'here comes :%:',
  '% takes the lead',
  'what a turn',
  'come on %, you can do it',
  '🔥🔥🔥',
  '% 화이팅!',
  'ㅋㅋㅋㅋ',
  'first time here, which one should I cheer for?',
  '% is saving its strength for the last lap',
  'すごい!',
]

/** @type {(list: string[]) => string} */
const anyOf = list => list[Math.floor(Math.random() * list.length)] ?? ''

/**
 * @param {string} id the room
 * @param {{ id: string, name: string, level: number }} user
 * @param {number} pause the mean time between two messages, in ms
 * @param {() => string} say
 */
function join(id, user, pause, say) {
  const room = connect({ url: process.env.MADANG_URL ?? '', login: async () => loginOf(user) }).room(id)
  const feed = openLive(room)
  const write = async () => {
    if (Math.random() < 0.5) room.cheer('heart')
    await feed.post(say()).catch(() => {}) // A moderator has stopped this writer.
    setTimeout(write, 2 * pause * Math.random())
  }
  setTimeout(write, pause * Math.random())
  return room
}

/** @param {string} id the room */
export async function startAudience(id) {
  for (let i = 1; i <= 24; i++) {
    const fan = { id: `fan-${i}`, name: `${nicknames[i % nicknames.length]}${i * 7}`, level: 1 + (i % 3) * i }
    join(id, fan, 10_000, () => anyOf(remarks).replace('%', anyOf(colours)))
  }
  join(id, { id: 'spammer', name: 'free_followers', level: 0 }, 8000, () => 'Cheap followers at followers.example')
  const room = join(id, { id: 'referee', name: 'Referee', level: 0 }, 12_000, () => `Point for ${anyOf(colours)}.`)
  const { seq = 0 } = await room.post('Welcome! Cheer for your marble, and be kind.')
  await room.moderation.pin(seq, true)
}

/**
 * startRaid lets 200 new accounts, which have level 0, take turns with one text for a minute.
 * @param {string} id the room
 */
export async function startRaid(id) {
  for (let i = 0; i < 600; i++) {
    const token = loginOf({ id: `raider-${i % 200}`, name: `raider${i % 200}`, level: 0 })?.token ?? ''
    const body = { data: { text: 'THIS CHAT IS OURS NOW' } }
    // A moderator's setting makes the node refuse it.
    request(process.env.MADANG_URL ?? '', `/api/v1/rooms/${id}/messages`, { token, body }).catch(() => {})
    await sleep(100)
  }
}
