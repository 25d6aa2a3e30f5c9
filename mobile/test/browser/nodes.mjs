// Three real nodes and a Chromium for the tests of one file, and users who are elsewhere.
import { after, before } from 'node:test'
import { connect, logIn, register } from '@madang/chat'
import { launch } from '../../../web/test/browser.mjs'
import { startCluster } from '../../../web/test/madang.mjs'
import { shows as showsWithin, until } from '../../../web/test/until.mjs'
import { openPhone, password, patience } from './phones.mjs'

export const shows = (read, wanted) => showsWithin(read, wanted, undefined, patience)

export function useCluster() {
  const chats = []
  const world = {
    nodes: [],
    phone: (t, options) => openPhone(t, world.browser, world.nodes, options),

    /** user registers a user and returns their chat. It uses the last node, which no test kills. */
    async user(user, name = user) {
      const { url } = world.nodes.at(-1)
      await register(url, { user, password, name })
      const chat = connect({ url, login: () => logIn(url, user, password) })
      chats.push(chat)
      await until(() => chat.status === 'online', chat, patience)
      return chat
    },

    /** reader returns a function that makes GET requests as a user. */
    async reader(user) {
      const { url } = world.nodes.at(-1)
      const { token } = await logIn(url, user, password)
      return async path => (await fetch(`${url}/api/v1${path}`, { headers: { Authorization: `Bearer ${token}` } })).json()
    },
  }
  before(() => Promise.all([startCluster(3).then(nodes => { world.nodes = nodes }), launch().then(browser => { world.browser = browser })]))
  after(async () => {
    await Promise.all([world.browser?.close(), ...chats.map(chat => chat.close())])
    await Promise.all(world.nodes.map(node => node.stop()))
  })
  return world
}
