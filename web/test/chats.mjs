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

// openShared returns a chat on a client that the test can end and reconnect. calls has the calls that the chat has made.
export async function openShared(t, node, name, options = {}) {
  const client = await mqtt.connectAsync(node.mqtt, { username: name, password: 'x', protocolVersion: 5, reconnectPeriod: 0 })
  const calls = []
  const publish = client.publish.bind(client)
  client.publish = (topic, payload, ...rest) => {
    const method = topic.split('/me/rpc/')[1]
    if (method) calls.push({ method, params: JSON.parse(payload).params })
    return publish(topic, payload, ...rest)
  }
  const chat = connect({ mqtt: client, ...options })
  t.after(async () => {
    await chat.close()
    await client.endAsync()
  })
  await until(() => chat.status === 'online', chat)
  return { chat, client, calls }
}

// fillRoom stores messages in their order. It sends batches; the library would wait for the disk after each message.
export async function fillRoom(node, user, room, texts, envelope = {}) {
  const client = await mqtt.connectAsync(node.mqtt, { username: user, password: 'x', protocolVersion: 5, reconnectPeriod: 0 })
  const send = (text) => client.publishAsync(`chat/rooms/${room}/send/text`, JSON.stringify({ ...envelope, data: { text } }), { qos: 1 })
  const batch = 25
  try {
    for (let i = 0; i < texts.length; i += batch) await Promise.all(texts.slice(i, i + batch).map(send))
  } finally {
    await client.endAsync(true)
  }
}

export const numbered = (count) => Array.from({ length: count }, (_, i) => `number ${i + 1}`)
export const texts = (room) => room.messages.map(({ data }) => data.text)

// lines returns the messages and events of a view as texts.
export const lines = (feed) => feed.messages.map(({ data, event, deleted }) => {
  if (event) return [event.type, event.user?.id ?? event.text].join(' ').trim()
  return deleted ? 'deleted' : data.text
})
