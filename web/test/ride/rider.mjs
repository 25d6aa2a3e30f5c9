// The rider of the JavaScript library; ride.mjs has its protocol.
import { randomBytes } from 'node:crypto'
import { createInterface } from 'node:readline'
import { connect, logIn, renew } from '@madang/chat'
import { memory } from '../until.mjs'

const { RIDE_URL, RIDE_USER, RIDE_PASSWORD, RIDE_ROOM } = process.env
const say = (line) => { process.stdout.write(`${JSON.stringify(line)}\n`) }

const login = (last, url = RIDE_URL) => last ? renew(url, last) : logIn(url, RIDE_USER, RIDE_PASSWORD)
const chat = connect({ url: RIDE_URL, storage: memory(), login })
const room = chat.room(RIDE_ROOM)
chat.on('change', () => { say({ online: chat.status === 'online', behind: chat.behind }) })
room.on('change', () => { say({ shown: room.messages.filter(({ status }) => status === 'sent').map(({ data }) => data.text) }) })
await room.open()

for await (const line of createInterface({ input: process.stdin })) {
  const { send, upload, text } = JSON.parse(line)
  room.send(send ?? { text, files: [new globalThis.File([randomBytes(upload)], 'photo.bin')] })
}
await chat.close()
