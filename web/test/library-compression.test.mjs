// What compression saves for clients on MQTT.js.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chatTo, oneWorker, startAudience } from './audience.mjs'
import { openChat } from './chats.mjs'
import { start } from './madang.mjs'
import { startProxy } from './proxy.mjs'

async function bytesWith(t, set) {
  const node = await start({ env: oneWorker, set: ['limits.messages_per_second=0', ...set] })
  t.after(() => node.stop())
  const room = await (await openChat(t, node, 'host')).create('stage', { kind: 'public' })
  const post = (text) => room.post(text)
  await chatTo([], post, 50)
  const proxy = await startProxy(t, node)
  const viewers = await startAudience(t, proxy.url, room.id)
  const arrival = proxy.bytes
  await chatTo(viewers, post, 40)
  return { arrival, messages: proxy.bytes - arrival }
}

test('by default, viewers get their first page and the messages in half the bytes', async (t) => {
  const [plain, compressed] = [await bytesWith(t, ['listeners.web.compression=off']), await bytesWith(t, [])]
  for (const part of ['arrival', 'messages']) {
    assert.ok(compressed[part] < plain[part] / 2, `${part}: ${compressed[part]} bytes instead of ${plain[part]}`)
  }
})
