// Runs the JavaScript snippet with which each page of docs/features begins. internal/test/README.md has the rules.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { readdir, readFile } from 'node:fs/promises'
import { basename } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { start } from './madang.mjs'

const folder = new URL('../../docs/features/', import.meta.url)
const pages = (await readdir(folder)).filter((file) => file.endsWith('.md')).map((file) => basename(file, '.md'))

let node
before(async () => { node = await start({ set: [`auth.admins=${pages.map((page) => `${page}/admin`)}`] }) })
after(() => node?.stop())

// withChat returns a program that runs a snippet with the chat of a user.
const withChat = (user, snippet) => `
import * as library from '@madang/chat'
import { until } from './until.mjs'
const chat = library.connect({ url: '${node.url}', login: () => library.logIn('${node.url}', '${user}', 'x', { device: 'phone' }) })
await until(() => chat.status === 'online', chat)
${snippet}
await chat.close()`

for (const page of pages) {
  test(`the snippet of ${page}.md prints what it says`, async () => {
    const [opening] = (await readFile(new URL(`${page}.md`, folder), 'utf8')).split('\n## ')
    const tabs = /^```javascript\n(.*?)^```\n(?:\n```python\n(.*?)^```\n)?(?:\n```kotlin\n(.*?)^```\n)?/ms.exec(opening)
    assert.ok(tabs, 'the page must have a snippet before its first section')
    const snippets = tabs.slice(1).filter(Boolean)
    assert.equal(snippets.length, opening.match(/^```(javascript|python|kotlin)$/gm).length, 'the snippets must follow each other, in this order')
    for (const code of snippets) assert.ok(code.trimEnd().split('\n').length <= 12, `a snippet must have at most 12 lines:\n${code}`)

    const snippet = snippets[0].replaceAll('127.0.0.1:8080', new URL(node.url).host)
    const user = /`chat`\sof\s`(\w+)`/.exec(opening)?.[1]
    const program = user ? withChat(`${page}/${user}`, snippet) : snippet
    const options = { cwd: new URL('.', import.meta.url), env: { ...process.env, FORCE_COLOR: '0' }, timeout: 120_000 }
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program], options)
    assert.deepEqual(stdout.trimEnd().split('\n'), [...snippet.matchAll(/console\.log\(.* \/\/ (.*)/g)].map(([, shown]) => shown))
  })
}
