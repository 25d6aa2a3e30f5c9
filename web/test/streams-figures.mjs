// Measures 200 streams of one bot at 50 tokens a second, on a node with the default rate limits, for docs/reference/performance.md. It needs Linux.
import { performance } from 'node:perf_hooks'
import { setTimeout as pause } from 'node:timers/promises'
import mqtt from 'mqtt'
import { start } from './madang.mjs'
import { openChat } from './chats.mjs'

const [streams, tokens, interval, token] = [200, 500, 20, 'word ']
const limits = ['messages_per_second=50', 'bytes_per_second=1MiB', 'address_messages_per_second=2000', 'address_bytes_per_second=32MiB']
const node = await start({ set: limits.map((limit) => `limits.${limit}`) })
const endings = [() => node.stop()]
const cpu = async () => Number(/^process_cpu_seconds_total (.*)/m.exec(await (await fetch(`${node.ops}/metrics`)).text())[1])
try {
  const bot = await openChat({ after: (end) => endings.unshift(end) }, node, 'bot')
  const rooms = Array.from({ length: streams }, (_, i) => `dm~bot~u${i}`)
  const delays = []
  let began, go
  const started = new Promise((resolve) => { go = resolve })
  const dueAt = (stream, n) => began + (n + stream / streams) * interval
  const opened = rooms.map(async (room, i) => {
    const reader = await mqtt.connectAsync(node.mqtt, { username: `u${i}`, password: 'x' })
    endings.unshift(() => reader.endAsync(true))
    let count = 0
    await new Promise((resolve) => reader.subscribe([`chat/rooms/${room}/stream`, `$last/1/chat/rooms/${room}/msg/#`]).on('message', (_, payload) => {
      const { offset = 0, data, text = data.text } = JSON.parse(payload)
      while (count < (offset + text.length) / token.length) delays.push(performance.now() - dueAt(i, count++))
      resolve()
    }))
  })
  const results = rooms.map((room, i) => bot.room(room).stream(async function* () {
    yield ''
    await started
    for (let n = 0; n < tokens; n++) yield dueAt(i, n) > performance.now() ? await pause(dueAt(i, n) - performance.now(), token) : token
  }))
  await Promise.all(opened)
  const before = await cpu()
  began = performance.now()
  go()
  await Promise.all(results)
  const seconds = (performance.now() - began) / 1000
  delays.sort((a, b) => a - b)
  const at = (share) => Math.round(delays[Math.floor(delays.length * share)])
  console.log({ tokens: delays.length, seconds, cores: (await cpu() - before) / seconds, p50: at(0.5), p99: at(0.99) })
} finally {
  for (const end of endings) await end()
}
