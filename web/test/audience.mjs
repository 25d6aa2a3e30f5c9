// Enough viewers of one room to share a compressed stream.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import mqtt from 'mqtt'
import { shows } from './until.mjs'

// A node has a worker for two processors, and a worker needs 32 readers for a stream.
export const oneWorker = { GOMAXPROCS: '2' }

// startViewer returns the texts of a guest's first page, and adds each new one. The guest uses MQTT.js directly,
// because the live view of the library changes to samples on a busy machine.
async function startViewer(t, url, room) {
  const client = await mqtt.connectAsync(`${url.replace('http', 'ws')}/mqtt`, { reconnectPeriod: 0 })
  t.after(() => client.endAsync(true))
  const texts = []
  const reply = Promise.withResolvers()
  client.on('message', (topic, payload) => {
    if (topic === 'chat/me/reply') reply.resolve(JSON.parse(payload))
    else texts.push(JSON.parse(payload).data?.text)
  })
  await client.subscribeAsync([`chat/rooms/${room}/msg/#`, 'chat/me/reply'], { qos: 0 })
  await client.publishAsync('chat/me/rpc/history', JSON.stringify({ id: '1', params: { room } }))
  const { result, error } = await reply.promise
  assert.equal(error, undefined)
  texts.unshift(...result.messages.map(({ data }) => data?.text))
  return texts
}

export const startAudience = (t, url, room) => Promise.all(Array.from({ length: 34 }, () => startViewer(t, url, room)))

// chatTo posts messages one after the other, checks that each viewer gets them, and returns their texts.
export async function chatTo(viewers, post, count) {
  const texts = Array.from({ length: count }, () => `did you see that ${randomBytes(4).toString('hex')} 대박`)
  for (const text of texts) await post(text)
  for (const received of viewers) await shows(() => received.slice(-count), texts)
  return texts
}
