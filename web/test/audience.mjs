// Enough viewers of one room to share a compressed stream.
import { randomBytes } from 'node:crypto'
import { connect } from '@madang/chat'
import { openLive } from '@madang/chat/live'
import { shows, until } from './until.mjs'

// A node has a worker for two processors, and a worker needs 32 readers for a stream.
export const oneWorker = { GOMAXPROCS: '2' }

// startAudience returns the feeds of guests, which end with the test.
export async function startAudience(t, url, room) {
  const feeds = Array.from({ length: 34 }, () => {
    const chat = connect({ url })
    const feed = openLive(chat.room(room))
    t.after(() => {
      feed.close()
      return chat.close()
    })
    return feed
  })
  for (const feed of feeds) await until(() => feed.status === 'ready', feed)
  return feeds
}

// chatTo posts messages one after the other, checks that each feed gets them, and returns their texts.
export async function chatTo(feeds, post, count) {
  const texts = Array.from({ length: count }, () => `did you see that ${randomBytes(4).toString('hex')} 대박`)
  for (const text of texts) await post(text)
  for (const feed of feeds) await shows(() => feed.messages.slice(-count).map(({ data }) => data.text), texts, feed)
  return texts
}
