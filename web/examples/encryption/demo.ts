// Two users with two devices each. docs/features/encryption.md has the command.
import { connect, logIn } from '@madang/chat'
import { Device } from './device.js'
import { EncryptedRoom } from './room.js'

declare const process: { argv: string[] }
const url = process.argv[2] ?? 'http://127.0.0.1:8080'
const id = `secret-${Date.now()}`

async function open(user: string, name: string): Promise<EncryptedRoom> {
  const login = await logIn(url, user, 'secret', { device: name })
  const device = new Device(connect({ url, login: () => Promise.resolve(login) }), name)
  await device.publish()
  return new EncryptedRoom(device, id)
}

const all = await Promise.all([
  open('ann', 'phone'),
  open('ann', 'laptop'),
  open('bob', 'phone'),
  open('bob', 'laptop'),
])
const [ann, , bob, bobsLaptop] = all
await ann.device.chat.create(id, { kind: 'private', members: ['bob'] })
await bobsLaptop.device.chat.pause()
await ann.send('Meet at noon?')
await bob.send('At the gate.')
bobsLaptop.device.chat.resume()

for (const room of all) {
  const { chat, name } = room.device
  console.log(`${chat.me.id}'s ${name}:`, ...(await room.read()).map(({ text }) => text))
  await chat.close()
}
