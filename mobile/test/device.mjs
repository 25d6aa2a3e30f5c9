// An app with saved messages, behind a network that the test switches.
import { connect, logIn } from '@madang/chat'
import { startProxy } from '../../web/test/proxy.mjs'
import { until } from '../../web/test/until.mjs'
import { importBuilt } from './built.mjs'
import { memoryDatabases, runIn } from './database.mjs'

export const { fileName, openSaved } = await importBuilt('saved')

// startDevice returns a device whose chat is online. It ends with the test.
export async function startDevice(t, node, user) {
  const [network, databases, login] = await Promise.all([startProxy(t, node), memoryDatabases(), logIn(node.url, user, 'x')])
  let unlisten
  const device = {
    network,
    databases,
    problems: [],
    async start() {
      const { storage, cache } = device.saved = await openSaved(databases, network.url, user)
      device.chat = connect({ url: network.url, user, storage, cache, login: async () => login })
      unlisten = device.chat.on('problem', ({ code }) => { if (code !== 'offline') device.problems.push(code) })
    },
    // kill ends the app without a last write, and leaves the network off.
    async kill() {
      const { chat } = device
      unlisten()
      databases.crash()
      network.switchOff()
      await chat.pause()
      await chat.close()
      await device.saved.close().catch(() => {})
    },
    async restartOffline() {
      await device.saved.flush()
      await device.kill()
      await device.start()
    },
    async goOnline() {
      network.switchOn()
      device.chat.resume()
      await until(() => device.chat.status === 'online', device.chat)
    },
    get file() { return [...databases.files.values()][0] },
    query: (sql, params) => runIn(device.file, sql, params),
    // rows returns the saved messages and events of a room.
    rows: (room) => device.query('SELECT json FROM messages WHERE room = ? ORDER BY seq', [room]).map(({ json }) => JSON.parse(json)),
    texts: (room) => device.rows(room).flatMap(({ entry }) => entry.data.text ?? []),
    // has reports whether any table has a text.
    has: (text) => ['rooms', 'messages', 'people', 'kept'].some((table) => JSON.stringify(device.query(`SELECT * FROM ${table}`)).includes(text)),
  }
  await device.start()
  t.after(() => device.kill())
  await device.goOnline()
  return device
}
