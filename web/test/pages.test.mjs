import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { start } from './madang.mjs'

let node
before(async () => { node = await start() })
after(() => node.stop())

test('a browser that opens the address of the node is sent to the chat page', async () => {
  const answer = await fetch(node.url, { headers: { Accept: 'text/html,*/*' } })
  assert.equal(answer.url, `${node.url}/chat/`)
  assert.match(await answer.text(), /<script type="module"/)
})
