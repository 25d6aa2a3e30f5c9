// How the chat page shows what people type: formatting, links, long messages and drafts.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { after, afterEach, before, test } from 'node:test'
import { fillRoom } from './chats.mjs'
import { start } from './madang.mjs'
import { bubble, elsewhere, openBrowser, say } from './people.mjs'
import { startProxy } from './proxy.mjs'
import { shows } from './until.mjs'

let node, browser
before(async () => {
  node = await start({ set: ['limits.messages_per_second=0'] })
  browser = await openBrowser(node.url)
})
afterEach(() => browser.closePages())
after(async () => {
  await browser?.close()
  await node?.stop()
  assert.deepEqual(browser.faults, [])
})

// show sends texts to a new room, and returns the reader's page when it has all of them.
async function show(t, id, texts) {
  await (await elsewhere(t, node.url, 'bob')).create(id, { kind: 'public' })
  await fillRoom(node, 'bob', id, [...texts, 'the end'])
  const page = await browser.enter('Ann', { hash: `#${id}` })
  await bubble(page, 'the end').waitFor()
  return page
}

// outlines returns each message with its elements in the form tag{content}. A link also has its target.
const outlines = (page) => page.locator('article .text').evaluateAll((texts) => {
  const inside = (parent) => [...parent.childNodes].map((child) => (
    child.data ?? `${child.localName}${child.href ? `=${decodeURI(child.href)}` : ''}{${inside(child)}}`
  )).join('')
  return texts.map(inside)
})

async function assertShown(t, id, expected) {
  const page = await show(t, id, Object.keys(expected))
  assert.deepEqual(await outlines(page), [...Object.values(expected), 'the end'])
}

test('Markdown becomes elements', (t) => assertShown(t, 'marks', {
  '**bold** *slanted* _too_ ~~gone~~ `a*b* <i>`': 'strong{bold} em{slanted} em{too} s{gone} code{a*b* <i>}',
  '이건 **중요**합니다\n둘째 줄': '이건 strong{중요}합니다\n둘째 줄',
  '***both*** &amp; <b>': 'em{strong{both}} &amp; <b>',
  'look:\n```js\nif (a) {\n  **b**\n}\n```\ndone': 'p{look:}pre{button{svg{path{}}}code{if (a) {\n  **b**\n}}}p{done}',
  '```no language\nhere```': 'code{no language\nhere}',
  '- one\n- **two**\n  - three': 'ul{li{p{one}}li{p{strong{two}}ul{li{p{three}}}}}',
  '3. three\n4. four': 'ol{li{p{three}}li{p{four}}}',
  '> said\n\nanswer': 'blockquote{p{said}}p{answer}',
  '# 1\n**a**\n---\n¯\\_(ツ)_/¯': 'p{# 1\nstrong{a}}hr{}p{¯\\_(ツ)_/¯}',
  'a\n* * *\n ## b': 'p{a}hr{}h3{b}',
  '````\na\n```\n````': 'pre{button{svg{path{}}}code{a\n```}}',
  '- [x] done\n-\t[ ] open': 'ul{li{p{[x] done}}li{p{[ ] open}}}',
}))

test('a quote or a list ends with its last marked line', (t) => assertShown(t, 'ends', {
  '> one\n> two\nreply': 'blockquote{p{one\ntwo}}p{reply}',
  '> > one\n> two\n>_<': 'blockquote{blockquote{p{one}}p{two}}p{>_<}',
  '1. one\n   more\n2. two\nreply': 'ol{li{p{one\nmore}}li{p{two}}}p{reply}',
  '> - one\n> two\nreply': 'blockquote{ul{li{p{one}}}p{two}}p{reply}',
}))

test('emphasis needs no space beside Korean, Japanese or Chinese', (t) => assertShown(t, 'east', {
  '**서울(Seoul)**에서 **5%**를': 'strong{서울(Seoul)}에서 strong{5%}를',
  '이건**"인용"**이고 **`x`**는 (**괄호**)': '이건strong{"인용"}이고 strong{code{x}}는 (strong{괄호})',
  'これは**「重要」**です。*注意！*と~~(旧)~~版': 'これはstrong{「重要」}です。em{注意！}とs{(旧)}版',
  '**注意：**Go **👍**입니다': 'strong{注意：}Go strong{👍}입니다',
}))

test('a backslash keeps a mark as text', (t) => assertShown(t, 'escapes', {
  '\\*a\\* snake\\_case \\`b\\` a\\|b': '*a* snake_case `b` a|b',
  '\\# a': '# a',
  '1\\. a\n\\- b': '1. a\n- b',
  '| a | b |\n|---|---|\n| x \\| y | `\\|` |': 'table{tr{th{a}th{b}}tr{td{x | y}td{code{|}}}}',
}))

test('a long answer is formatted to its end', async (t) => {
  const part = (n) => `## Part ${n}\n\n${'- **term**: `code` and *more*\n'.repeat(100)}\n\`\`\`\none\n\ntwo\n\`\`\`\n\n`
  const page = await show(t, 'long', [Array.from({ length: 20 }, (_, n) => part(n)).join('')])
  const text = page.locator('article .text').first()
  assert.doesNotMatch(await text.textContent(), /[*`#]/)
  await page.locator('.show-all').click()
  await shows(() => Promise.all(['h3', 'strong', 'pre'].map((tag) => text.locator(tag).count())), [20, 2000, 20])
  assert.doesNotMatch(await text.textContent(), /[*`#]/)
})

test('a message of many short lines is folded', async (t) => {
  const page = await show(t, 'tall', ['a\n'.repeat(1399) + 'z'])
  const text = page.locator('article .text').first()
  assert.equal(await text.textContent(), 'a\n'.repeat(29) + 'a')
  await page.locator('.show-all').click()
  await shows(async () => (await text.textContent()).at(-1), 'z')
})

test('text that only looks like Markdown stays as typed', (t) => assertShown(t, 'plain', Object.fromEntries([
  '2*3*4', '2 * 3 * 4', '2**3**4', 'snake_case_name', '__init__', '<b>x</b>', '# 1', '¯\\_(ツ)_/¯', '¯\\_(ツ)_/¯ ¯\\_(ツ)_/¯', '>_<', '^_^ ^_^',
  '-_- -_-', '*^^*', '1~2, 3~4', '좋아~~ 그래~~', '2026. 12. 26.', '+ 1', '-', 'C:\\*\\_x', 'src/*/a/*.go', '[x]: y', 'a\n\n\n    b_c', 'main.py',
  '---', 'a\n***\nb', 'a***b***c', '\\\\host\\_share', '\\(x\\) \\d+\\.\\d',
  '[a](javascript:alert(1))', 'ftp://example.com/a', 'file:///etc/hosts', 'https://example.com\u202egpj.exe',
].map((text) => [text, text]))))

test('a link shows its whole address', (t) => assertShown(t, 'links', {
  'https://ko.wikipedia.org/wiki/마당': 'a=https://ko.wikipedia.org/wiki/마당{https://ko.wikipedia.org/wiki/마당}',
  'https://example.com/Go_(game)': 'a=https://example.com/Go_(game){https://example.com/Go_(game)}',
  '(see www.example.com).': '(see a=https://www.example.com/{www.example.com}).',
  'https://example.com에서 봐요': 'a=https://example.com/{https://example.com}에서 봐요',
  '**https://example.com/__a__/_b_**': 'strong{a=https://example.com/__a__/_b_{https://example.com/__a__/_b_}}',
  '[https://bank.example](https://example.org/)': 'https://bank.example (a=https://example.org/{https://example.org/})',
  '[go](https://bank.example@example.org/)': '[go](https://bank.example@example.org/)',
  'press@example.com': 'a=mailto:press@example.com{press@example.com}',
}))

test('only the name of a notified member looks like a mention, also in a large room', async (t) => {
  const bob = await elsewhere(t, node.url, 'bob')
  await (await elsewhere(t, node.url, 'zed')).setProfile({ name: 'Z Kim' })
  await elsewhere(t, node.url, 'stranger')
  for (const size of [0, 150]) {
    const room = await bob.create(`named-${size}`, { kind: 'public', members: ['ann', 'zed'] })
    for (let i = 0; i < size; i++) await bob.call('room.invite', { room: room.id, user: `member${i}` })
    const page = await browser.enter('Ann', { hash: `#${room.id}` })
    const text = '@all @stranger @bob @Ann, ask press@example.com or root@box or @Z\u00a0Kim님'
    await room.post({ data: { text }, mentions: ['all', 'stranger', 'ann', 'zed'] })
    await shows(() => page.locator('.mention').allTextContents(), ['@Ann', '@Z\u00a0Kim'])
  }
})

test('hostile messages of 256 KiB leave the page usable, and can be read whole', async (t) => {
  const units = ['*', '*a **b ', '[', '[a](', '> ', '- ', '`a``', 'a.', 'a@', 'www.a.com ', '(', '\u0301']
  const page = await show(t, 'hostile', [])
  const newest = page.locator('article .text').last()
  for (const unit of units) {
    const text = unit.repeat(255_000 / Buffer.byteLength(unit))
    await fillRoom(node, 'bob', 'hostile', [text])
    await page.locator('.show-all').waitFor()
    assert.ok((await newest.textContent()).length <= 3000, unit)
    await page.locator('.show-all').dispatchEvent('click')
    await page.locator('.show-all').waitFor({ state: 'detached' })
    assert.ok(await newest.textContent() === text, unit)
  }
  await say(page, 'still here')
})

test('hostile lines leave the page usable', async (t) => {
  const page = await show(t, 'lines', [])
  for (const unit of ['|a|\n|-|\n', '- a\n* b\n', '> a\nb\n', `${'[*'.repeat(195)}](x)\n`]) {
    await fillRoom(node, 'bob', 'lines', [`${unit.repeat(15_000 / unit.length)}\n`.repeat(8) + '**last**'])
    await page.locator('.show-all').dispatchEvent('click')
    await page.locator('.show-all').waitFor({ state: 'detached' })
    assert.match(await page.locator('article .text').last().textContent(), /last\**$/)
  }
  await say(page, 'still here')
})

test('a draft returns after an edit', async () => {
  const page = await browser.enter('Cat')
  const field = page.locator('textarea')
  await say(page, 'older')
  await field.fill('my draft')
  const edit = async (text) => {
    await bubble(page, text).hover()
    await page.getByRole('button', { name: 'Show more' }).click()
    await page.getByRole('button', { name: 'Edit' }).click()
    await page.getByText('Edit message').waitFor()
  }
  await edit('older')
  await say(page, 'changed')
  await shows(() => field.inputValue(), 'my draft')
  await edit('changed')
  await bubble(page, 'changed').hover()
  await page.getByRole('button', { name: 'Reply', exact: true }).click()
  await page.getByText('Replying to Cat').waitFor()
  await shows(() => field.inputValue(), 'my draft')
  await page.reload()
  await shows(() => field.inputValue(), 'my draft')
})

test('an address with a stray percent sign shows the page', async () => {
  const page = await browser.visit({ hash: '#100%' })
  await page.getByRole('textbox').fill('Dan')
  await page.keyboard.press('Enter')
  await page.getByRole('button', { name: 'Back to the rooms' }).click()
  await page.getByText('Choose a room').waitFor()
})

test('a call whose answer is lost asks the user to check its effect', async (t) => {
  const proxy = await startProxy(t, node)
  const page = await browser.enter('Eve', { origin: proxy.url })
  await page.getByRole('button', { name: 'New chat' }).click()
  await page.getByRole('button', { name: 'New group' }).click()
  await page.getByLabel('Group name').fill('Lost')
  await page.clock.install()
  proxy.cut()
  await page.getByRole('button', { name: 'Create' }).click()
  await page.clock.runFor(16_000)
  await page.locator('dialog').getByText('Check whether this went through').waitFor()
})
