// An app that is told what to do: one command per line on stdin, one event per line on stdout.
// usage: node phone.mjs URL VERSION USER
import { createInterface } from 'node:readline'
import mqtt from 'mqtt'

const [url, version, user] = process.argv.slice(2)
const tell = (...words) => console.log(words.join(' '))
const filter = (room) => `chat/rooms/${room}/msg/text`

const client = mqtt.connect(url, {
  protocolVersion: Number(version), username: user, password: 'x', clientId: `${user}-phone`, reconnectPeriod: 50,
  will: { topic: 'chat/rooms/wills/send', payload: user, qos: 1 },
})
client.on('connect', () => tell('connected'))
client.on('offline', () => tell('lost'))
client.on('error', (err) => tell('error', err.message))
client.on('message', (topic, payload) => tell('message', topic, JSON.parse(payload).data.text))

const commands = {
  subscribe: (count) => client.subscribeAsync(Array.from({ length: count }, (_, i) => filter(`r${i}`)), { qos: 1 }),
  publish: (count) => {
    const sent = Array.from({ length: count }, (_, i) => client.publishAsync('chat/rooms/out/send', `m${i}`, { qos: 1 }))
    tell('queued')
    return Promise.all(sent)
  },
  unsubscribe: (room) => client.unsubscribeAsync(filter(room)),
  end: () => client.endAsync(),
}
for await (const line of createInterface({ input: process.stdin })) {
  const [name, argument] = line.split(' ')
  await commands[name](argument)
  tell('done', name)
}
process.exit(0)
