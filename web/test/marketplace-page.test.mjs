// docs/build/app.md shows all of the chat in examples/marketplace. make test-marketplace runs it.
import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { example, files } from './marketplace-page.mjs'

test('the page has the files of the example', async () => {
  assert.equal(files.length, 6)
  for (const { name, code } of files) assert.equal(code, await readFile(join(example, name), 'utf8'), name)
})

test('the chat has at most 40 lines of at most 120 characters', () => {
  const lines = files.flatMap(({ added }) => added)
  assert.ok(lines.length <= 40, `${lines.length} lines`)
  assert.deepEqual(lines.filter((line) => line.length > 120), [])
})

test('no other line of the example uses the chat', async () => {
  const names = (await readdir(example, { recursive: true })).filter((name) => /\.tsx?$/.test(name))
  for (const name of names) {
    const added = files.find((file) => file.name === name)?.added ?? []
    const lines = (await readFile(join(example, name), 'utf8')).split('\n')
    const usesChat = /madang|lib\/chat|ChatProvider|Conversation|UnreadBadge/i
    assert.deepEqual(lines.filter((line) => usesChat.test(line) && !added.includes(line)), [], name)
  }
})
