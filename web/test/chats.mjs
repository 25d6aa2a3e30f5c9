// Chats of the client library for tests.
import { connect, logIn } from '@madang/chat'
import mqtt from 'mqtt'
import { until } from './until.mjs'

// openChat returns the connected chat of a user, which ends with the test.
export async function openChat(t, node, name, options = {}) {
  const chat = connect({ url: node.url, login: () => logIn(node.url, name, 'x'), ...options })
  t.after(() => chat.close())
  await until(() => chat.status === 'online', chat)
  return chat
}

// fillRoom stores messages in their order. It sends batches; the library would wait for the disk after each message.
export async function fillRoom(node, user, room, texts) {
  const client = await mqtt.connectAsync(node.mqtt, { username: user, password: 'x', protocolVersion: 5, reconnectPeriod: 0 })
  const send = (text) => client.publishAsync(`chat/rooms/${room}/send/text`, JSON.stringify({ data: { text } }), { qos: 1 })
  const batch = 25
  try {
    for (let i = 0; i < texts.length; i += batch) await Promise.all(texts.slice(i, i + batch).map(send))
  } finally {
    await client.endAsync(true)
  }
}

export const numbered = (count) => Array.from({ length: count }, (_, i) => `number ${i + 1}`)
export const texts = (room) => room.messages.map(({ data }) => data.text)
