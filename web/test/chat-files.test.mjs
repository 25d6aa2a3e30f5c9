// Files in the chat page: choosing, sending, showing and viewing them.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { launchWithProfile } from './browser.mjs'
import { untilPageSaved } from './browser-storage.mjs'
import { fileOf, png, startGate, wav, withOrientation } from './files.mjs'
import { start, startCluster } from './madang.mjs'
import { bubble, button, checkAccess, elsewhere, openBrowser, write } from './people.mjs'
import { shows, until } from './until.mjs'

let node, browser
before(async () => {
  node = await start({ set: ['limits.file=5MB'] })
  browser = await openBrowser(node.url)
})
afterEach(() => browser.closePages())
after(async () => {
  await browser?.close()
  await node?.stop()
  assert.deepEqual(browser.faults, [])
})

const picture = (name, width = 300, height = 200) => ({ name, mimeType: 'image/png', buffer: png(width, height) })
const note = (name, text = name) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(text) })
const forLibrary = ({ name, mimeType, buffer }) => fileOf(name, buffer, mimeType)
const tile = (place, name) => place.getByRole('button', { name: `Picture: ${name}`, exact: true })
const stored = (page) => page.locator('article[data-seq]')
const databasesOf = (page) => page.evaluate(async () => (await window.indexedDB.databases()).filter(({ name }) => name.endsWith(':out:')).length)

// meet opens the page of a user in a private room, which they share with the owner, who uses the library.
async function meet(t, name, options) {
  const id = name.toLowerCase()
  const [page, owner] = await Promise.all([browser.enter(name, options), elsewhere(t, node.url, `host-${id}`)])
  const room = await owner.create(`with-${id}`, { kind: 'private', name: `With ${name}`, members: [id] })
  await Promise.all([room.open(), page.evaluate((hash) => { window.location.hash = hash }, room.id)])
  await button(page.getByRole('region', { name: room.name }), 'Attach files').waitFor()
  return { page, room, owner }
}

async function choose(page, opener, files) {
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), opener.click()])
  await chooser.setFiles(files)
}

async function send(page, ...files) {
  await choose(page, button(page, 'Attach files'), files)
  await button(page, 'Send').click()
}

// transferOf returns the files as a paste or a drop has them.
const transferOf = (page, files) => page.evaluateHandle((all) => {
  const transfer = new window.DataTransfer()
  for (const { name, mimeType, bytes } of all) transfer.items.add(new window.File([new Uint8Array(bytes)], name, { type: mimeType }))
  return transfer
}, files.map(({ buffer, ...file }) => ({ ...file, bytes: [...buffer] })))

// loaded waits until an element has a picture from a node, and returns it.
async function loaded(place) {
  const image = place.locator('img[src*="/api/"]').last()
  await until(() => image.evaluate(({ complete, naturalWidth }) => complete && naturalWidth > 0))
  return image
}

// keptFiles counts the unsent messages whose files the browser has stored.
const keptFiles = (page) => page.evaluate(async () => {
  const done = (request) => new Promise((resolve) => { request.onsuccess = () => resolve(request.result) })
  const found = (await window.indexedDB.databases()).find(({ name }) => name.endsWith(':out:'))
  if (!found) return 0
  const database = await done(window.indexedDB.open(found.name))
  const count = await done(database.transaction('files').objectStore('files').count())
  database.close()
  return count
})

test('a photo that was taken upright shows upright for a user on another node', async (t) => {
  const nodes = await startCluster(2)
  t.after(() => Promise.all(nodes.map((one) => one.stop())))
  const probe = await elsewhere(t, nodes[0].url, 'probe')
  await until(async () => (await probe.fileLimits()).enabled)
  const ann = await browser.enter('Ann', { origin: nodes[0].url })
  const bob = await browser.enter('Bob', { origin: nodes[1].url })
  const lying = await ann.evaluate(() => { // the sensor has the top of the scene, which is red, on its left
    const canvas = Object.assign(document.createElement('canvas'), { width: 1200, height: 900 })
    Object.assign(canvas.getContext('2d'), { fillStyle: 'blue' }).fillRect(0, 0, 1200, 900)
    Object.assign(canvas.getContext('2d'), { fillStyle: 'red' }).fillRect(0, 0, 600, 900)
    return canvas.toDataURL('image/jpeg').split(',')[1]
  })
  await send(ann, { name: 'photo.jpg', mimeType: 'image/jpeg', buffer: withOrientation(Buffer.from(lying, 'base64'), 6) })

  const checkUpright = async (image) => {
    const { width, height } = await image.boundingBox()
    assert.ok(Math.abs(width / height - 3 / 4) < 0.01, `${width} by ${height}`)
    const corners = await image.evaluate((shown) => {
      const context = new window.OffscreenCanvas(10, 10).getContext('2d')
      context.drawImage(shown, 0, 0, 10, 10)
      return [[1, 1], [8, 1], [1, 8], [8, 8]].map(([x, y]) => context.getImageData(x, y, 1, 1).data[0] > 200 ? 'red' : 'blue')
    })
    assert.deepEqual(corners, ['red', 'red', 'blue', 'blue'])
  }
  await checkUpright(await loaded(tile(bob, 'photo.jpg')))
  await tile(bob, 'photo.jpg').click()
  await until(async () => await bob.locator('.stage img').count() === 1 && await bob.getByAltText('photo.jpg').isVisible())
  await checkUpright(await loaded(bob.locator('.stage')))
})

test('files come by button, paste and drop, wait in a tray, and are sent with a caption', async (t) => {
  const { page, room } = await meet(t, 'Cat')
  const field = page.locator('textarea')
  await choose(page, button(page, 'Attach files'), [picture('chosen.png'), picture('wrong.png'), note('empty.txt', ''), note('huge.txt', 'x'.repeat(5e6 + 1))])
  await page.getByText('huge.txt is too large. Files can be up to 5 MB.').waitFor()
  await page.getByText('empty.txt can’t be sent.').waitFor()
  await button(page, 'Remove wrong.png').click()

  await field.evaluate((target, clipboardData) => {
    target.dispatchEvent(new window.ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }))
  }, await transferOf(page, [picture('pasted.png', 200, 300)]))
  const dataTransfer = await transferOf(page, [note('dropped.txt', 'the notes')])
  await page.locator('.room > .bar').dispatchEvent('dragover', { dataTransfer })
  await page.getByText('Drop files to attach them').waitFor()
  await page.locator('.room > .bar').dispatchEvent('drop', { dataTransfer })
  await page.getByText('Drop files to attach them').waitFor({ state: 'detached' })
  await page.locator('.tray').getByAltText('pasted.png').waitFor()
  await checkAccess(page, 'tray')

  await page.getByPlaceholder('Add a caption').fill('From the trip')
  await field.press('Enter')
  await until(() => room.messages.length > 0, room)
  const [{ data, files }] = room.messages
  assert.deepEqual([data.text, ...files.map(({ name }) => name)], ['From the trip', 'chosen.png', 'pasted.png', 'dropped.txt'])
  await shows(() => page.locator('.tray').count(), 0)
  await loaded(tile(page, 'pasted.png'))
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('link', { name: 'dropped.txt' }).click()])
  assert.deepEqual([download.suggestedFilename(), await readFile(await download.path(), 'utf8')], ['dropped.txt', 'the notes'])
  await checkAccess(page, 'feed')

  await send(page, ...Array.from({ length: 11 }, (_, i) => note(`${i}.txt`)))
  await until(() => room.messages.length === 3, room)
  assert.deepEqual(room.messages.map(({ files }) => files.length), [3, 10, 1])
})

test('an upload shows its progress, and can be cancelled and tried again', async (t) => {
  const gate = await startGate(t, node)
  const { page, room } = await meet(t, 'Dan', { origin: gate.url })
  gate.hold(({ upload }) => upload)
  await send(page, picture('held.png'))
  await page.locator('[role=progressbar][aria-valuenow="100"]').waitFor()
  await tile(page, 'held.png').locator('img[src^="blob:"]').waitFor()
  await write(page, 'a text that waits')
  await checkAccess(page, 'upload')
  await button(page.locator('article', { has: tile(page, 'held.png') }), 'Cancel sending').click()
  await tile(page, 'held.png').waitFor({ state: 'detached' })
  await stored(page).getByText('a text that waits').waitFor()

  gate.before = ({ upload }) => upload === 'second.png' && { status: 403, code: 'limit' }
  await send(page, picture('first.png'), picture('second.png'))
  await page.getByText('You’ve used up your storage.').waitFor()
  gate.before = undefined
  await button(page, 'Try again').click()
  await tile(stored(page), 'second.png').waitFor()
  await until(() => room.messages.length === 2, room)
  assert.deepEqual(gate.uploads, ['held.png', 'first.png', 'second.png', 'second.png'])
})

test('a picture that was written offline is sent once after a reload, also with two tabs, and a logout deletes it', async (t) => {
  const gate = await startGate(t, node)
  const { page, room } = await meet(t, 'Eve', { origin: gate.url })
  gate.setOffline(true)
  await send(page, picture('later.png'))
  await until(async () => await keptFiles(page) === 1)
  await page.reload()
  const [twin] = await Promise.all([page.waitForEvent('popup'), page.evaluate(() => { window.open(window.location.href) })]) // it has the same login
  for (const tab of [page, twin]) await tile(tab, 'later.png').locator('img[src^="blob:"]').waitFor()
  assert.deepEqual(gate.uploads, [])

  gate.setOffline(false)
  for (const tab of [page, twin]) await tab.evaluate(() => window.dispatchEvent(new window.Event('online')))
  for (const tab of [page, twin]) await loaded(tile(stored(tab), 'later.png'))
  await until(async () => await keptFiles(page) === 0)
  await shows(() => [gate.uploads, room.messages.length], [['later.png'], 1], room)
  for (const tab of [page, twin]) await shows(() => tile(tab, 'later.png').count(), 1)
  await twin.close()

  gate.hold(({ upload }) => upload)
  await send(page, picture('never.png'))
  await until(async () => await keptFiles(page) === 1)
  await button(page, 'Your account').click()
  await button(page, 'Log out').click()
  await button(page.getByRole('dialog', { name: '1 unsent message' }), 'Log out anyway').click()
  await until(async () => await databasesOf(page) === 0)
})

test('a text, a picture and a text that were written offline keep their order, and the page shows a text that overtakes', async (t) => {
  const gate = await startGate(t, node)
  const { page, room } = await meet(t, 'Ora', { origin: gate.url })
  const arrived = () => room.messages.map(({ data, files }) => data.text || files[0].name)
  const shown = () => page.locator('article').evaluateAll((rows) => rows.flatMap((row) => /first|second|third|\w+\.png/.exec(row.innerHTML) ?? []))
  gate.setOffline(true)
  await write(page, 'first')
  await send(page, picture('small.png'))
  await tile(page, 'small.png').waitFor()
  await write(page, 'second')
  gate.setOffline(false)
  await page.evaluate(() => window.dispatchEvent(new window.Event('online')))
  const inOrder = ['first', 'small.png', 'second']
  await shows(arrived, inOrder, room)
  await shows(shown, inOrder)

  const release = gate.hold(({ upload }) => upload)
  await send(page, picture('slow.png'))
  await tile(page, 'slow.png').waitFor()
  await write(page, 'third')
  await shows(shown, [...inOrder, 'slow.png', 'third'])
  await shows(arrived, [...inOrder, 'third'], room)
  await shows(shown, [...inOrder, 'third', 'slow.png'])
  release()
  await loaded(tile(stored(page), 'slow.png'))
  await shows(shown, [...inOrder, 'third', 'slow.png'])
  await shows(arrived, [...inOrder, 'third', 'slow.png'], room)
})

test('pictures have their place and a blurred preview before they load', async (t) => {
  const gate = await startGate(t, node)
  const { page, room } = await meet(t, 'Fay', { origin: gate.url })
  const release = gate.hold(({ incoming }) => incoming.url.includes('/files/'))
  await room.post({ files: [forLibrary(picture('tall.png', 300, 900))] })
  await room.post({ text: 'two', files: [picture('wide.png', 900, 300), picture('square.png', 50, 50), note('note.txt')].map(forLibrary) })
  await bubble(page, 'two').waitFor()
  await until(() => tile(page, 'square.png').locator('canvas').evaluate((blur) => blur.getContext('2d').getImageData(8, 8, 1, 1).data[2] > 150))
  const boxes = () => page.locator('.bubble, .tile').evaluateAll((all) => all.map((one) => JSON.stringify(one.getBoundingClientRect())))
  const before = await boxes()
  release()
  for (const name of ['tall.png', 'wide.png', 'square.png']) await loaded(tile(page, name))
  assert.deepEqual(await boxes(), before)
})

test('the viewer has keys, swipes, the original size and a download, and returns the focus', async (t) => {
  const { page, room } = await meet(t, 'Gil', { hasTouch: true })
  await room.post({ files: [picture('one.png', 2000, 1000), picture('two.png')].map(forLibrary) })
  const last = await room.post({ files: [forLibrary(picture('three.png'))] })
  await tile(page, 'three.png').waitFor()
  await tile(page, 'two.png').press('Enter')
  const viewer = page.getByRole('dialog', { name: 'Pictures and videos' })
  const views = (name) => viewer.getByAltText(name).waitFor()
  await viewer.getByText('2 of 3').waitFor()
  await checkAccess(page, 'viewer')
  await page.keyboard.press('ArrowRight')
  await views('three.png')
  await button(viewer, 'Previous').click()
  await views('two.png')
  await viewer.locator('.stage').dispatchEvent('pointerdown', { pointerType: 'touch', isPrimary: true, clientX: 200, clientY: 300 })
  await viewer.locator('.stage').dispatchEvent('pointerup', { pointerType: 'touch', isPrimary: true, clientX: 400, clientY: 310 })
  await views('one.png')

  const width = async () => (await viewer.getByAltText('one.png').boundingBox())?.width
  await shows(width, 1100)
  await button(viewer, 'Original size').click()
  await until(async () => await width() === 2000)
  const [download] = await Promise.all([page.waitForEvent('download'), viewer.getByRole('link', { name: 'Download' }).click()])
  assert.equal(download.suggestedFilename(), 'one.png')
  await button(viewer, 'Next').click()
  await views('two.png')
  await page.keyboard.press('Escape')
  await tile(page, 'two.png').and(page.locator(':focus')).waitFor()

  await tile(page, 'three.png').click()
  await views('three.png')
  room.delete(last)
  await viewer.waitFor({ state: 'detached' })
})

test('Back closes the viewer, then the panel below it, and only then the room', async (t) => {
  const { page, room } = await meet(t, 'Bax', { viewport: { width: 360, height: 700 }, hasTouch: true, isMobile: true })
  await room.post({ files: [forLibrary(picture('one.png'))] })
  const viewer = page.getByRole('dialog', { name: 'Pictures and videos' })
  const hash = () => new URL(page.url()).hash
  const view = async (place) => {
    await tile(place, 'one.png').tap()
    await viewer.getByAltText('one.png').waitFor()
  }
  const backCloses = async (layer) => {
    await page.evaluate(() => { window.history.back() })
    await layer.waitFor({ state: 'detached' })
    assert.equal(hash(), `#${room.id}`)
  }
  await view(page)
  await backCloses(viewer)

  const panel = page.locator('.details')
  await page.locator('.room > .bar > .icon-button').last().tap()
  await button(page, 'Files').tap()
  await view(panel)
  await backCloses(viewer)
  assert.ok(await panel.isVisible())
  await backCloses(panel)

  await view(page)
  await button(viewer, 'Close').tap()
  await page.evaluate(() => { window.history.back() })
  await until(() => hash() !== `#${room.id}`)
})

test('a picture loads once in a visit, and no file of the browser’s profile contains it', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'madang-profile-'))
  const profile = await launchWithProfile(dir, { locale: 'en' })
  t.after(() => profile.close().then(() => rm(dir, { recursive: true, force: true })))
  const gate = await startGate(t, node)
  const downloads = []
  gate.before = ({ incoming: { url } }) => { if (url.includes('/files/')) downloads.push(url) }
  const room = await (await elsewhere(t, node.url, 'painter')).create('gallery', { kind: 'private', members: ['pia'] })
  await room.post({ files: ['one.png', 'two.png'].map((name) => forLibrary(picture(name, 2000, 1000))) })
  const page = await profile.newPage()
  await page.goto(`${gate.url}/chat/`)
  await page.getByRole('textbox').fill('pia')
  await page.keyboard.press('Enter')
  await untilPageSaved(page) // The browser drops the pictures in its memory when a worker takes over.
  const devTools = await profile.newCDPSession(page)
  const loaded = async (pictures, count) => {
    await shows(() => pictures.evaluateAll((all) => all.filter(({ complete, naturalWidth }) => complete && naturalWidth).length), count)
    await devTools.send('HeapProfiler.collectGarbage')
  }
  for (const [hash, count] of [['gallery', 2], ['lobby', 0], ['gallery', 2]]) {
    await page.evaluate((to) => { window.location.hash = to }, hash)
    await loaded(page.locator('.tile img'), count)
  }
  await tile(page, 'one.png').click()
  for (const [name, key] of [['one.png', 'ArrowRight'], ['two.png', 'ArrowLeft'], ['one.png', 'Escape']]) {
    await loaded(page.getByAltText(name), 1)
    await page.keyboard.press(key)
  }
  assert.equal(downloads.length, 4, 'two previews and two originals')

  await profile.close()
  const files = (await readdir(dir, { recursive: true, withFileTypes: true })).filter((entry) => entry.isFile())
  const contents = await Promise.all(files.map(({ parentPath, name }) => readFile(join(parentPath, name))))
  const holding = (text) => files.filter((_, i) => contents[i].includes(text)).map(({ name }) => name)
  assert.notDeepEqual(holding('max-age=31536000, immutable'), [], 'the search reaches the cache')
  assert.deepEqual(holding('filename="one'), [])
})

test('a video gets its size, length and poster, and plays by ranges; so does a sound', async (t) => {
  const { page, room } = await meet(t, 'Hal')
  const recorded = await page.evaluate(async () => {
    const canvas = Object.assign(document.createElement('canvas'), { width: 160, height: 120 })
    const context = canvas.getContext('2d')
    const recorder = new window.MediaRecorder(canvas.captureStream(), { mimeType: 'video/webm;codecs=vp8' })
    const recording = new Promise((resolve) => { recorder.ondataavailable = resolve })
    let hasStarted = false
    recorder.onstart = () => { hasStarted = true }
    recorder.start()
    for (let frames = 0; frames < 30; frames += hasStarted ? 1 : 0) {
      Object.assign(context, { fillStyle: `hsl(${Date.now() % 360} 80% 50%)` }).fillRect(0, 0, 160, 120)
      await new Promise(window.requestAnimationFrame)
    }
    recorder.stop()
    const { data } = await recording
    return [...new Uint8Array(await data.arrayBuffer())]
  })
  await send(page, { name: 'clip.webm', mimeType: 'video/webm', buffer: Buffer.from(recorded) }, { name: 'voice.wav', mimeType: 'audio/wav', buffer: wav(2) })
  await until(() => room.messages.length > 0, room)
  const [video, sound] = room.messages[0].files
  assert.deepEqual([video.width, video.height, video.thumb, video.duration > 0, sound.duration], [160, 120, true, true, 2])

  const play = async (selector, file, begin) => {
    const [answer] = await Promise.all([page.waitForResponse((found) => found.url().includes(`${file.id}?`)), begin()])
    assert.equal(answer.status(), 206)
    await until(() => page.locator(selector).evaluate(({ currentTime }) => currentTime > 0))
  }
  await play('audio', sound, () => page.locator('audio[src]').evaluate((player) => player.play()))
  await checkAccess(page, 'players')
  const preview = stored(page).getByRole('button', { name: 'Video: clip.webm' })
  await loaded(preview)
  await play('video', video, () => preview.click())
})

test('an SVG and an HTML file never run as the site, also when their links are opened', async (t) => {
  const { page, room } = await meet(t, 'Ivy')
  const script = '<script>localStorage.setItem("ran", "yes")</script>'
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9">${script}</svg>`
  const html = `<!doctype html><html>${script}</html>`
  const files = [fileOf('a.svg', svg, 'image/svg+xml'), fileOf('b.html', html, 'text/html'), { data: fileOf('c.png', html, 'image/png'), width: 9, height: 9 }]
  const message = await room.post({ files })
  await page.getByRole('link', { name: 'c.png' }).waitFor()
  assert.equal(await page.locator('.tile').count(), 0)
  for (const { id, name } of message.files) {
    await Promise.all([page.waitForEvent('download'), page.getByRole('link', { name }).click()])
    const tab = await page.context().newPage()
    await Promise.all([tab.waitForEvent('download'), assert.rejects(tab.goto((await room.link(id)).url), /Download is starting/)])
  }
  assert.equal(await page.evaluate(() => window.localStorage.getItem('ran')), null)
})

test('the list, quotes and pins name files, and the panel has those of the room', async (t) => {
  const { page, room } = await meet(t, 'Jon')
  const row = page.locator('.room-row', { hasText: room.name })
  const { seq } = await room.post({ files: [forLibrary(picture('pinned.png'))] })
  await row.getByText('Picture').waitFor()
  await room.moderation.pin(seq, true)
  await page.locator('.pins', { hasText: 'Picture' }).waitFor()
  await room.post({ replyTo: seq, files: [forLibrary(note('plan.txt'))] })
  await page.locator('.quote', { hasText: 'Picture' }).waitFor()
  await page.reload()
  await row.getByText('File').waitFor()

  await page.locator('.room > .bar > .icon-button').last().click()
  await button(page, 'Files').click()
  const panel = page.getByRole('region', { name: 'Files' })
  await panel.getByRole('link', { name: 'plan.txt' }).waitFor()
  await room.post({ files: [forLibrary(picture('new.png'))] })
  await loaded(tile(panel, 'new.png'))
  await checkAccess(page, 'panel')
  await tile(panel, 'pinned.png').click()
  await page.getByRole('dialog').getByText('2 of 2').waitFor()
})

test('a file that is dropped on a thread becomes a reply there', async (t) => {
  const { page, room } = await meet(t, 'Lee', { viewport: { width: 1280, height: 760 } })
  const { seq } = await room.post('question')
  await bubble(page, 'question').hover()
  await button(page, 'Reply in thread').click()
  const panel = page.locator('.thread-panel')
  await button(panel, 'Attach files').waitFor()
  await panel.dispatchEvent('drop', { dataTransfer: await transferOf(page, [picture('answer.png')]) })
  await panel.locator('.tray').waitFor()
  assert.equal(await page.locator('.room .tray').count(), 0)
  await button(panel, 'Send').click()
  await loaded(tile(panel, 'answer.png'))
  await until(() => room.messages.at(-1).thread === seq, room)
})

test('users and owners set and remove avatars', async (t) => {
  const { page, room } = await meet(t, 'Kim')
  await button(page, 'Your account').click()
  await button(page, 'Edit profile').click()
  await choose(page, button(page, 'Choose picture'), note('text.png'))
  await page.getByRole('alert').getByText('This picture can’t be used.').waitFor()
  await choose(page, button(page, 'Choose picture'), picture('me.png'))
  await loaded(page.locator('.own-profile'))
  await loaded(page.locator('.me'))
  await checkAccess(page, 'profile')
  await button(page, 'Remove').click()
  await page.locator('.me img').waitFor({ state: 'detached' })
  await button(page, 'Save').click()

  await room.moderation.setRole('kim', 'owner')
  await page.locator('.room > .bar .icon-people').click()
  await button(page, 'Room settings').click()
  await choose(page, button(page, 'Choose picture'), picture('room.png'))
  await loaded(page.locator('.room > .bar'))
  await loaded(page.locator('.room-row', { hasText: room.name }))
  await checkAccess(page, 'settings')
  await button(page, 'Remove').click()
  await page.locator('.room > .bar img').waitFor({ state: 'detached' })
})

test('the page asks before it takes a file that keeps its location', async (t) => {
  const { page } = await meet(t, 'Hedy')
  const question = page.getByRole('dialog')
  const buffer = Buffer.from('RIFF\0\x01\0\0AVI LIST+37.5665+126.9780/')
  for (const [name, mimeType, answer] of [['beach.jxl', 'image/jxl', 'Cancel'], ['waves.avi', 'video/x-msvideo', 'Attach files']]) {
    await choose(page, button(page, 'Attach files'), [{ name, mimeType, buffer }])
    await question.getByText('They may show where they were taken.').last().waitFor()
    await checkAccess(page)
    await button(question, answer).click()
    await question.waitFor({ state: 'detached' })
  }
  await button(page, 'Remove waves.avi').waitFor()
  assert.equal(await button(page, 'Remove beach.jxl').count(), 0)
  await page.locator('.compose textarea').press('Enter')
  await stored(page).getByRole('button', { name: /waves.avi/ }).or(stored(page).getByRole('link', { name: /waves.avi/ })).first().waitFor()
})

test('attachments and a quote return with their caption after a visit to another room, until they are sent', async (t) => {
  const { page, room } = await meet(t, 'Una')
  const asksBeforeUnload = () => page.evaluate(() => !window.dispatchEvent(new window.Event('beforeunload', { cancelable: true })))
  const draft = () => Promise.all([page.locator('.tray li').count(), page.locator('.intent').count(), page.locator('textarea').inputValue()])
  const visit = async (id, name) => {
    await page.evaluate((hash) => { window.location.hash = hash }, id)
    await button(page.getByRole('region', { name }), 'Attach files').waitFor()
  }
  const { seq } = await room.post('a question')
  await bubble(page, 'a question').hover()
  await button(page, 'Reply').click()
  await choose(page, button(page, 'Attach files'), [picture('kept.png')])
  await page.locator('textarea').fill('a caption')
  await visit('lobby', /lobby/i)
  assert.deepEqual([await draft(), await asksBeforeUnload()], [[0, 0, ''], true])
  await visit(room.id, room.name)
  await shows(draft, [1, 1, 'a caption'])
  await page.locator('textarea').press('Enter')
  await shows(() => room.messages.slice(1).map(({ data, files, replyTo }) => [data.text, files[0].name, replyTo]), [['a caption', 'kept.png', seq]], room)
  await visit('lobby', /lobby/i)
  await visit(room.id, room.name)
  assert.deepEqual([await draft(), await asksBeforeUnload()], [[0, 0, ''], false])
})

test('a finger hits each control in a message and in the tray', async (t) => {
  const { page, room } = await meet(t, 'Finger', { viewport: { width: 360, height: 1200 }, hasTouch: true, isMobile: true })
  await page.locator('textarea').fill('mine')
  await button(page, 'Send').tap()
  const first = await room.post('```\ncode\n```')
  await room.post({ data: { text: 'an answer' }, replyTo: first.seq })
  await room.thread(first.seq).post('in the thread')
  for (const emoji of ['👍', '🎉']) room.react(first, emoji, true)
  await room.post({ files: [{ data: forLibrary(note('a.txt')) }] })
  await room.post({ type: 'voice', data: {}, files: [{ data: fileOf('voice.wav', wav(1), 'audio/wav'), duration: 1 }] })
  await choose(page, button(page, 'Attach files'), [picture('one.png'), note('two.txt')])
  for (const part of ['.thread-summary', '.reaction:nth-child(2)', '.voice-speed', '.tray li:nth-child(2)']) await page.locator(part).waitFor()

  // A control can be larger than it looks, so the test asks what lies 21 px from its centre.
  const missed = (selector) => page.locator(selector).evaluateAll((controls) => controls.filter((control) => {
    const { x, y, width, height } = (control.querySelector('.from > .avatar') ?? control).getBoundingClientRect()
    const shift = control.closest('.tray') ? [-6, 6] : [0, 0] // its target lies over the tile
    return [[-21, 0], [21, 0], [0, -21], [0, 21]].some(([dx, dy]) => (
      !control.contains(document.elementFromPoint(x + width / 2 + dx + shift[0], y + height / 2 + dy + shift[1]))
    ))
  }).map((control) => control.outerHTML.slice(0, 100)))
  await shows(() => missed('article button:not(.tools *), .tray button'), [])
  await bubble(page, 'an answer').tap()
  await page.locator('.tools').waitFor()
  await shows(() => missed('.tools button'), [])
  await checkAccess(page)
})
