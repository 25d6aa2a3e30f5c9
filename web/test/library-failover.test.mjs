// The library leaves a node that is behind, and follows server references.
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { logIn, renew, request } from '@madang/chat'
import { openChat, texts } from './chats.mjs'
import { start } from './madang.mjs'
import { countListed, startFarCluster, startProxy } from './proxy.mjs'
import { memory, shows, until } from './until.mjs'

async function changeCluster({ url }, action, body) {
  const { token } = await logIn(url, 'admin', 'x')
  await request(url, `/api/v1/cluster/${action}`, { method: 'POST', token, body })
}

// openReader returns a chat at the first node that has learned all addresses.
async function openReader(t, { urls, nodes }) {
  const storage = memory()
  const chat = await openChat(t, nodes[0], 'ann', { url: urls[0], storage })
  await chat.direct('bob').open()
  await until(() => urls.every((url) => storage.getItem('madang:addresses').includes(url)))
  return chat
}

describe('a node that is behind', { concurrency: true }, () => {
  test('loses its reader to the majority, which also renews a login', async (t) => {
    const cluster = await startFarCluster(t)
    const { urls, nodes, partition } = cluster
    const [ann, bob] = [await openReader(t, cluster), await openChat(t, nodes[1], 'bob')]
    const saved = await logIn(urls[0], 'cat', 'x', { device: 'phone' })
    await partition.isolate(nodes[0], false)
    await until(() => ann.behind, ann)
    await bob.direct('ann').post('after')
    await shows(() => texts(ann.direct('bob')), ['after'])
    assert.notEqual(ann.url, urls[0])
    assert.equal(ann.behind, false)

    const cat = await openChat(t, nodes[0], 'cat', { url: urls[0], urls, login: (_, at = urls[0]) => renew(at, saved, { rotate: true }) })
    assert.notEqual(cat.url, urls[0])
  })

  test('keeps its reader while no node is healthy', async (t) => {
    const cluster = await startFarCluster(t)
    const { urls, nodes, partition } = cluster
    const ann = await openReader(t, cluster)
    const states = new Set()
    ann.on('change', () => states.add(`${ann.status} at ${ann.url}`))
    const { mock } = t.mock.method(globalThis, 'fetch')
    const countChecks = () => mock.calls.filter((call) => call.arguments[0] === `${urls[1]}/api/v1/health?check=leader`).length
    await nodes[2].kill()
    await partition.isolate(nodes[1], true)
    await until(() => countChecks() === 2)
    assert.equal(ann.behind, true)
    assert.deepEqual([...states], [`online at ${urls[0]}`])
    partition.heal()
    await ann.direct('bob').post('after')
    await until(() => !ann.behind, ann)
  })
})

test('a drain leads old and new chats to nodes that they did not know', async (t) => {
  const { urls, nodes } = await startFarCluster(t)
  const drain = async (names, end, listed) => {
    for (const node of names) await changeCluster(nodes[0], 'drain', { node, end })
    await shows(() => countListed(nodes[0]), listed)
  }
  await drain(['n2', 'n3'], false, 1)
  const ann = await openChat(t, nodes[0], 'ann', { url: urls[0] })
  await ann.direct('bob').post('before')
  await drain(['n2', 'n3'], true, 3)
  await drain(['n1'], false, 2)
  await shows(() => [ann.status, urls.indexOf(ann.url) > 0], ['online', true], ann)
  const bob = await openChat(t, nodes[0], 'bob', { url: urls[0] })
  assert.notEqual(bob.url, urls[0])
})

test('a rebalance moves chats away from a node that still accepts them', async (t) => {
  const { urls, nodes } = await startFarCluster(t)
  const chats = await Promise.all(['ann', 'bob', 'cat'].map((user) => openChat(t, nodes[0], user, { url: urls[0] })))
  await changeCluster(nodes[0], 'rebalance')
  await shows(() => chats.filter(({ status, url }) => status === 'online' && url !== urls[0]).length, 2)
})

test('a referred address of another cluster gets no token', async (t) => {
  const [own, other] = await Promise.all([start(), start()])
  t.after(() => Promise.all([own.stop(), other.stop()]))
  let connections = 0
  const stranger = await startProxy(t, {
    get url() {
      connections++
      return other.url
    },
  })
  const proxy = await startProxy(t, own)
  const ann = await openChat(t, own, 'ann', { url: proxy.url })
  proxy.refer(stranger.url)
  await ann.direct('ann').post('back')
  assert.equal(ann.url, proxy.url)
  assert.equal(connections, 1, 'no WebSocket follows GET /connect')
})
