// Forwarding in the chat page.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { untilStored } from './browser-storage.mjs'
import { fileOf, png, startGate, wav } from './files.mjs'
import { start } from './madang.mjs'
import { button, checkAccess, elsewhere, openBrowser } from './people.mjs'
import { shows, until } from './until.mjs'

let node, browser
before(async () => {
  node = await start()
  browser = await openBrowser(node.url)
})
afterEach(() => browser.closePages())
after(async () => {
  await browser?.close()
  await node?.stop()
  assert.deepEqual(browser.faults, [])
})

// meet opens the page of a user in the room "Secret". Its owner is in neither of the user's other rooms, "Family" and "Friends".
async function meet(t, name, options) {
  const id = name.toLowerCase()
  const [writer, reader] = await Promise.all([elsewhere(t, node.url, `secret-writer-${id}`), elsewhere(t, node.url, `reader-${id}`)])
  const create = (owner, title) => owner.create(`${title.toLowerCase()}-${id}`, { kind: 'private', name: title, members: [id] })
  const rooms = await Promise.all([create(writer, 'Secret'), create(reader, 'Family'), create(reader, 'Friends')])
  const [page] = await Promise.all([browser.enter(name, { hash: `#${rooms[0].id}`, ...options }), ...rooms.map((room) => room.open())])
  await page.getByRole('region', { name: 'Secret' }).locator('textarea').waitFor()
  const [source, family, friends] = rooms
  return { page, source, family, friends, reader, dialog: page.getByRole('dialog', { name: 'Forward' }) }
}

const open = (page, room) => page.evaluate((hash) => { window.location.hash = hash }, room.id)
const picture = (name, colour) => fileOf(name, png(300, 200, colour))
const contentOf = ({ files }) => files.map(({ name, type, sha256, width, height, duration, thumb }) => ({ name, type, sha256, width, height, duration, thumb }))

async function showMenu(page, { seq }) {
  await page.locator(`article[data-seq="${seq}"] .bubble`).hover()
  await button(page.locator(`article[data-seq="${seq}"]`), 'Show more').click()
  await page.locator('.popup .hint').waitFor()
}

async function choose(page, message, ...rooms) {
  await showMenu(page, message)
  await button(page, 'Forward').click()
  for (const name of rooms) await page.getByRole('checkbox', { name }).check()
}

async function received(room, count = 1) {
  await shows(() => room.messages.length, count, room)
  return room.messages.at(-1)
}

test('an album goes to two rooms, outlives its original, and reveals nothing about its source', async (t) => {
  const { page, source, family, friends, reader, dialog } = await meet(t, 'Ann')
  const { seq } = await source.post('first')
  const video = { data: fileOf('clip.bin', 'frames'), poster: picture('poster.png'), width: 300, height: 200, duration: 7 }
  const files = [picture('a.png', [200, 0, 0]), picture('b.png', [0, 200, 0]), video, fileOf('plan.txt')]
  const original = await source.post({
    data: { text: 'Our **trip**', order: 'secret-order' }, files, replyTo: seq, thread: seq, inRoom: true, mentions: ['ann'], meta: { push: 'secret-push' },
  })
  await shows(() => source.messages.at(-1).files.filter(({ id }) => id).length, 4, source)
  const stored = source.messages.at(-1)
  await page.locator('textarea').fill('my draft')
  await choose(page, original, 'Family', 'Friends')
  await checkAccess(page, 'dialog')
  await button(dialog, 'Forward').click()
  await page.getByText('Forwarding to Family and Friends').waitFor()
  await Promise.all([received(family), received(friends)])
  source.delete(original)
  await page.getByText('This message was deleted.').waitFor()
  assert.equal(await page.locator('textarea').inputValue(), 'my draft')
  await source.destroy()

  for (const room of [family, friends]) {
    const { messages: [entry] } = await reader.call('history', { room: room.id })
    assert.deepEqual(Object.keys(entry).filter((key) => !/^(room|seq|n|ts|cid|type|from|role|files)$/.test(key)).sort(), ['data', 'meta'])
    assert.deepEqual([entry.from.user, entry.data, entry.meta], ['ann', { text: 'Our **trip**' }, { forwarded: true }])
    assert.doesNotMatch(JSON.stringify(entry), new RegExp(['secret', stored.key, ...stored.files.map(({ id }) => id)].join('|'), 'i'))
    assert.deepEqual(contentOf(entry), contentOf(stored))
    for (const { id, size } of entry.files) assert.equal((await (await fetch((await room.link(id)).url)).blob()).size, size)
  }
  await open(page, family)
  await page.locator('.bubble-album').getByText('Forwarded').waitFor()
  await checkAccess(page, 'forwarded')
})

test('by keyboard, a voice note is forwarded as a voice note, and the copy can be deleted', async (t) => {
  const { page, source, family, dialog } = await meet(t, 'Bea')
  const waveform = Array.from({ length: 40 }, (_, i) => i)
  const original = await source.post({ type: 'voice', data: { waveform, room: source.id }, files: [{ data: fileOf('note.wav', wav(3)), duration: 3 }] })
  await page.locator(`article[data-seq="${original.seq}"]`).focus()
  await button(page, 'Show more').press('Enter')
  await button(page, 'Forward').press('Enter')
  await dialog.locator('input:focus').waitFor()
  await page.keyboard.type('fam')
  for (const key of ['Tab', 'Tab', 'Space', 'Enter']) await page.keyboard.press(key)
  const copy = await received(family)
  assert.deepEqual([copy.type, copy.data, copy.files[0].duration], ['voice', { waveform }, 3])
  await button(page, 'Open').click()
  await page.locator('.bubble', { hasText: 'Forwarded' }).getByRole('group', { name: 'Voice message' }).waitFor()
  await showMenu(page, copy)
  await button(page, 'Delete').click()
  await button(page.getByRole('dialog'), 'Delete').click()
  await page.getByText('This message was deleted.').waitFor()
  assert.equal(await page.locator('.forwarded').count(), 0)
})

test('a message that expires, or has neither text nor files, cannot be forwarded', async (t) => {
  const { page, source } = await meet(t, 'Cat')
  for (const draft of [{ text: 'soon gone', ttl: 3600 }, { type: 'move', data: { to: 'e4' } }]) {
    await showMenu(page, await source.post(draft))
    assert.equal(await button(page, 'Forward').count(), 0)
    await page.keyboard.press('Escape')
  }
})

test('by touch and offline, a text waits in the outbox and arrives after a reload', async (t) => {
  const gate = await startGate(t, node)
  const { page, source, family, dialog } = await meet(t, 'Dan', { origin: gate.url, viewport: { width: 360, height: 700 }, hasTouch: true, isMobile: true })
  await source.post('pass it on')
  await page.locator('.bubble', { hasText: 'pass it on' }).tap()
  gate.setOffline(true)
  await page.locator('.banner').waitFor()
  await button(page, 'Show more').tap()
  await button(page, 'Forward').tap()
  await dialog.getByText('Family').tap()
  await button(dialog, 'Forward').tap()
  await untilStored(page, 'forwarded\\\\\\":true')
  gate.setOffline(false)
  await page.reload()
  assert.equal((await received(family)).data.text, 'pass it on')
})

test('a forward just after the network drops waits for it, also with a file', async (t) => {
  let isSilent = false
  const sockets = []
  const lost = []
  const prepare = (page) => page.routeWebSocket(/./, (socket) => {
    if (isSilent) return socket.close()
    const server = socket.connectToServer()
    socket.onMessage((packet) => isSilent ? lost.push(String(packet)) : server.send(packet))
    return sockets.push(socket)
  })
  const gate = await startGate(t, node)
  const { page, source, family, dialog } = await meet(t, 'Dot', { origin: gate.url, prepare })
  const drop = async (message, call) => {
    await choose(page, message, 'Family')
    isSilent = true
    gate.before = ({ answer }) => { answer.destroy() }
    await button(dialog, 'Forward').click()
    await until(() => lost.some((packet) => packet.includes(call)))
    await Promise.all(sockets.splice(0).map((socket) => socket.close()))
    await page.locator('.banner').waitFor()
  }
  const restore = () => { isSilent = gate.before = undefined }
  await drop(await source.post('pass it on'), 'rpc/history')
  await page.getByText('Forwarding to Family').waitFor()
  restore()
  assert.equal((await received(family)).data.text, 'pass it on')

  lost.length = 0
  await drop(await source.post({ files: [picture('a.png')] }), 'rpc/history')
  await dialog.getByRole('progressbar', { name: 'Downloading files' }).waitFor()
  restore()
  assert.equal((await received(family, 2)).files[0].name, 'a.png')
})

test('a failed download keeps the choice, and Cancel, a deletion or a logout during a slow one forwards nothing', async (t) => {
  const gate = await startGate(t, node)
  const { page, source, family, dialog } = await meet(t, 'Eve', { origin: gate.url })
  const isDownload = ({ incoming }) => incoming.url.includes('/files/')
  const begin = async (name) => {
    const message = await source.post({ files: [fileOf(name)] })
    const release = gate.hold(isDownload)
    await choose(page, message, 'Family')
    await button(dialog, 'Forward').click()
    await dialog.getByRole('progressbar', { name: 'Downloading files' }).waitFor()
    return { message, release }
  }
  const cancelled = await begin('cancelled.txt')
  await button(dialog, 'Cancel').click()
  cancelled.release()

  const deleted = await begin('deleted.txt')
  source.delete(deleted.message)
  await page.getByText('This message was deleted.').waitFor()
  deleted.release()
  await dialog.getByText('This message is no longer available, so nothing was forwarded.').waitFor()
  await button(dialog, 'Cancel').click()

  gate.before = (seen) => isDownload(seen) ? { status: 503 } : undefined
  await choose(page, await source.post({ files: [fileOf('repeated.txt')] }), 'Family')
  await button(dialog, 'Forward').click()
  await dialog.getByText('Couldn’t download the files, so nothing was forwarded. Check your connection and try again.').waitFor()
  await checkAccess(page, 'failed')
  gate.before = undefined
  await button(dialog, 'Forward').click()
  await received(family)
  await button(page.locator('.toast'), 'Close').click()

  const [twin] = await Promise.all([page.waitForEvent('popup'), page.evaluate(() => { window.open(window.location.href) })])
  const last = await begin('logout.txt')
  await button(twin, 'Your account').click()
  await button(twin, 'Log out').click()
  await page.locator('input[name=user]').waitFor()
  last.release()
  assert.equal(await dialog.count(), 0)
  assert.deepEqual(gate.uploads, ['repeated.txt'])
})

test('a room that would refuse the copy says why, and a copy that is refused later can be sent again', async (t) => {
  const gate = await startGate(t, node)
  const { page, source, family, friends, dialog } = await meet(t, 'Fay', { origin: gate.url })
  await choose(page, await source.post({ text: 'look', files: [picture('a.png')] }))
  await Promise.all([family.moderation.freeze(true), friends.update({ allowsFiles: false })])
  for (const name of ['Family You can’t send messages here.', 'Friends Files can’t be sent here.']) await dialog.getByRole('checkbox', { name, disabled: true }).waitFor()
  await checkAccess(page, 'obstacles')
  await Promise.all([family.moderation.freeze(false), friends.update({ allowsFiles: true })])

  const release = gate.hold(({ upload }) => upload)
  for (const name of ['Family', 'Friends']) await dialog.getByRole('checkbox', { name }).check()
  await button(dialog, 'Forward').click()
  await until(() => gate.uploads.length === 2)
  await family.moderation.freeze(true)
  release()
  await received(friends)
  await button(page.locator('.toast', { hasText: 'Not forwarded to Family. This room is frozen.' }), 'Open').click()
  await family.moderation.freeze(false)
  await button(page, 'Try again').click()
  assert.equal((await received(family)).files.length, 1)
})

test('the dialog offers no blocked person, and a forward cannot be edited', async (t) => {
  const { page, source, family, dialog } = await meet(t, 'Zoe')
  const zoe = await elsewhere(t, node.url, 'zoe')
  for (const user of ['pest', 'pal']) await (await elsewhere(t, node.url, user)).direct('zoe').post('hello')
  await zoe.blocks.add('pest')
  await page.locator('.room-row', { hasText: 'pest' }).waitFor()
  await choose(page, await source.post('news'), 'Family')
  await dialog.getByRole('checkbox', { name: 'pal' }).waitFor()
  await dialog.getByRole('checkbox', { name: 'pest' }).waitFor({ state: 'detached' })
  await button(dialog, 'Forward').click()
  const copy = await received(family)
  await open(page, family)
  await page.locator('article[data-seq]').getByText('Forwarded').waitFor()
  await page.locator('textarea').press('ArrowUp')
  await showMenu(page, copy)
  assert.deepEqual([await button(page, 'Delete').count(), await button(page, 'Edit').count(), await page.locator('.intent').count()], [1, 0, 0])
})

test('the caption of a picture can be removed, but not the text of a message', async (t) => {
  const { page, source } = await meet(t, 'Yan')
  const own = (await elsewhere(t, node.url, 'yan')).room(source.id)
  const field = page.locator('textarea')
  const empty = async (draft) => {
    const { seq } = await own.post(draft)
    await page.locator(`article[data-seq="${seq}"]`).waitFor()
    await field.press('ArrowUp')
    await shows(() => field.inputValue(), draft.text)
    await field.fill('')
  }
  await empty({ text: 'a caption', files: [picture('a.png', [200, 0, 0])] })
  await button(page, 'Save').click()
  await shows(() => source.messages.map(({ data, files }) => [data.text, files.length]), [['', 1]], source)
  await empty({ text: 'only words' })
  await button(page, 'Save').and(page.locator(':disabled')).waitFor()
})
