// Voice notes in the chat page, with Chromium's fake microphone. engines/voice.test.mjs plays them in other browsers.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { after, afterEach, before, test } from 'node:test'
import { untilPageSaved, untilStored } from './browser-storage.mjs'
import { fileOf, startGate, wav } from './files.mjs'
import { start } from './madang.mjs'
import { bubble, button, checkAccess, elsewhere, openBrowser } from './people.mjs'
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

// watch records the scripts and the microphone tracks of a page.
async function watch(page) {
  page.scripts = []
  page.on('request', (request) => page.scripts.push(...request.url().match(/(?<=hashed\/)(player|recorder|forward)(?=-)/g) ?? []))
  await page.addInitScript(() => {
    const { mediaDevices } = window.navigator
    const request = mediaDevices.getUserMedia.bind(mediaDevices)
    window.tracks = []
    mediaDevices.getUserMedia = async (wanted) => {
      await window.permissionPrompt
      const stream = await request(wanted)
      window.tracks.push(...stream.getTracks())
      return stream
    }
  })
}

// meet opens the page of a user in a private room, which they share with the owner, who uses the library.
async function meet(t, name, options, url = node.url) {
  const id = name.toLowerCase()
  const owner = await elsewhere(t, url, `host-${id}`)
  const room = await owner.create(`with-${id}`, { kind: 'private', name: `With ${name}`, members: [id] })
  const [page] = await Promise.all([browser.enter(name, { prepare: watch, origin: url, hash: `#${room.id}`, ...options }), room.open()])
  await microphone(page.getByRole('region', { name: room.name })).waitFor()
  return { page, room }
}

const open = (page, room) => page.evaluate((hash) => { window.location.hash = hash }, room)
const microphone = (place) => button(place, 'Record a voice message')
const tracksOf = (page) => page.evaluate(() => window.tracks.map(({ readyState }) => readyState))
const notes = (place) => place.locator('article[data-seq]').getByRole('group', { name: 'Voice message' })
const audioOf = (place) => place.locator('audio').evaluate(({ currentTime, duration, playbackRate }) => ({ currentTime, duration, playbackRate }))
const untilRecorded = (place, seconds) => until(async () => Number((await place.getByRole('timer').textContent()).slice(2)) >= seconds)
const voice = (seconds, file, data) => ({ type: 'voice', data, files: [{ data: fileOf('note.wav', wav(seconds)), duration: seconds, ...file }] })

async function record(place, seconds = 1) {
  await microphone(place).click()
  await untilRecorded(place, seconds)
}

async function received(room, count = 1) {
  await shows(() => room.messages.length, count, room)
  return room.messages.at(-1)
}

test('a note is recorded, heard, discarded and sent by keyboard, and its code loads on first use', async (t) => {
  const { page, room } = await meet(t, 'Ann', { serviceWorkers: 'block' })
  const { keyboard } = page
  const hasFocus = (name) => button(page, name).and(page.locator(':focus')).waitFor()
  const begin = async () => {
    await page.locator('textarea:focus').waitFor()
    for (const key of ['Tab', 'Tab', 'Enter']) await keyboard.press(key)
    await hasFocus('Stop recording')
    await untilRecorded(page, 2)
  }
  await page.locator('textarea').fill('my draft')
  assert.deepEqual(page.scripts, [])
  await begin()
  await checkAccess(page, 'recording')
  await keyboard.press('Enter')
  await hasFocus('Play')
  assert.deepEqual(await tracksOf(page), ['ended'])
  await checkAccess(page, 'recorded')
  await keyboard.press('Space')
  await until(async () => (await audioOf(page.locator('.recorder'))).currentTime > 0)
  for (const key of ['Shift+Tab', 'Enter']) await keyboard.press(key)

  await begin()
  await keyboard.press('Escape')
  await hasFocus('Play')
  for (const key of ['Tab', 'Tab', 'Tab', 'Enter']) await keyboard.press(key)
  const { type, data, files: [file] } = await received(room)
  assert.deepEqual([type, file.type, data.waveform.length, Math.max(...data.waveform)], ['voice', 'audio/wav', 40, 100])
  const bytes = Buffer.from(await (await fetch((await room.link(file.id)).url)).arrayBuffer())
  assert.deepEqual([bytes.readUInt16LE(22), bytes.readUInt32LE(24)], [1, 16_000])
  assert.ok(Math.abs((bytes.length - 44) / 32_000 - file.duration) < 0.01, `${bytes.length} bytes last ${file.duration} s`)
  assert.equal(await page.locator('textarea:focus').inputValue(), 'my draft')
  assert.deepEqual(await tracksOf(page), ['ended', 'ended'])
  await page.locator('.room-row', { hasText: 'You: Voice message' }).waitFor()
  await page.reload()
  await page.locator('.room-row', { hasText: 'You: Voice message' }).waitFor()
})

test('the player seeks and changes its speed by keyboard, and plays one note at a time', async (t) => {
  const { page, room } = await meet(t, 'Bea')
  await room.post(voice(90))
  await room.post(voice(60))
  const [first, second] = [notes(page).first(), notes(page).nth(1)]
  await first.getByText('1:30').waitFor()
  await first.getByRole('slider').focus()
  for (const key of ['ArrowRight', 'ArrowRight', 'ArrowRight', 'Tab', 'Enter']) await page.keyboard.press(key)
  assert.equal(await first.getByRole('slider').getAttribute('aria-valuetext'), '0:03 of 1:30')
  await button(first, 'Play').press('Enter')
  await shows(async () => (await audioOf(first)).duration, 90)
  await shows(() => first.locator('audio').evaluate(({ played }) => played.length && Math.round(played.start(0))), 3)
  assert.equal((await audioOf(first)).playbackRate, 1.5)
  await checkAccess(page, 'player')
  await button(second, 'Play').click()
  await button(first, 'Play').waitFor()
  await microphone(page).click()
  await button(second, 'Play').waitFor()
})

test('by touch, a reply is recorded, sent, played and sought, and a long press opens its menu', async (t) => {
  const { page, room } = await meet(t, 'Cat', { viewport: { width: 360, height: 700 }, hasTouch: true, isMobile: true })
  const touch = await page.context().newCDPSession(page)
  const hold = async (target) => {
    const { x, y, width, height } = await target.boundingBox()
    await touch.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: [{ x: x + width / 2, y: y + height / 2 }] })
    await page.locator('.popup').waitFor()
    await touch.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] })
  }
  const { seq } = await room.post('question')
  await hold(bubble(page, 'question'))
  await button(page.locator('.popup'), 'Reply').tap()
  await microphone(page).tap()
  await untilRecorded(page, 2)
  await button(page, 'Send voice message').tap()
  const { replyTo, files: [{ duration }] } = await received(room, 2)
  assert.equal(replyTo, seq)
  const slider = notes(page).getByRole('slider')
  await slider.tap()
  assert.ok(Math.abs(await slider.inputValue() / duration - 0.5) < 0.1)
  await button(notes(page), 'Play').tap()
  await until(async () => (await audioOf(notes(page))).currentTime > duration / 2)
  await hold(slider)
  await button(page.locator('.popup'), 'Reply').tap()
  await page.locator('.intent', { hasText: 'Voice message' }).waitFor()
})

test('a note that is recorded after an offline launch arrives once after a reload, also with a second tab', async (t) => {
  const gate = await startGate(t, node)
  const { page, room } = await meet(t, 'Dan', { origin: gate.url })
  await Promise.all([untilPageSaved(page), untilStored(page, 'With Dan')])
  gate.setOffline(true)
  gate.before = ({ answer }) => { answer.destroy() }
  await page.reload()
  await record(page)
  await button(page, 'Send voice message').click()
  await untilStored(page, '"data":{},"name":"voice-message.wav"')
  await page.reload()
  const [twin] = await Promise.all([page.waitForEvent('popup'), page.evaluate(() => { window.open(window.location.href) })])
  await twin.getByRole('group', { name: 'Voice message' }).waitFor()
  await button(page, 'Play').click()
  await until(() => page.locator('audio').evaluate(({ played }) => played.length > 0))

  gate.before = undefined
  gate.setOffline(false)
  for (const tab of [page, twin]) await tab.evaluate(() => window.dispatchEvent(new window.Event('online')))
  for (const tab of [page, twin]) await notes(tab).waitFor()
  assert.equal((await received(room)).type, 'voice')
  assert.deepEqual(gate.uploads, ['voice-message.wav'])
})

test('a refused microphone says what to do and keeps the draft, and plain http has no button', async (t) => {
  const { page } = await meet(t, 'Eve')
  await page.locator('textarea').fill('my draft')
  await page.evaluate(() => { window.permissionPrompt = { then: (_, refuse) => refuse(new window.DOMException('', 'NotAllowedError')) } })
  await microphone(page).click()
  await page.getByRole('alert').getByText('The microphone is blocked. Allow it for this site').waitFor()
  assert.equal(await page.locator('textarea:focus').inputValue(), 'my draft')
  await checkAccess(page, 'refused')
  await page.evaluate(() => { window.permissionPrompt = undefined })
  await record(page)

  await page.addInitScript(() => { delete window.Navigator.prototype.mediaDevices })
  await page.reload()
  await button(page, 'Attach files').waitFor()
  assert.equal(await microphone(page).count(), 0)
})

test('another room, a mute and a logout release the microphone, and only the logout drops the recording', async (t) => {
  const { page, room } = await meet(t, 'Fay')
  await room.moderation.setSlowMode(3600)
  await record(page)
  await open(page, 'dm~fay~host-fay')
  await shows(() => tracksOf(page), ['ended'])
  await microphone(page).waitFor()
  await open(page, room.id)
  await button(page, 'Send voice message').click()
  await received(room)

  await record(page)
  await room.moderation.mute('fay')
  await shows(() => tracksOf(page), ['ended', 'ended'])
  await room.moderation.unmute('fay')
  await button(page, 'Send voice message').click()
  await page.getByText('Slow mode is on. Wait a moment').waitFor()

  await page.evaluate(() => { window.permissionPrompt = new Promise((resolve) => { window.allow = resolve }) })
  await microphone(page).click()
  await page.getByText('Waiting for the microphone…').waitFor()
  await button(page.locator('.recorder'), 'Discard').click()
  await page.evaluate(() => { window.allow() })
  await shows(() => tracksOf(page), ['ended', 'ended', 'ended'])

  await record(page)
  await button(page, 'Your account').click()
  await button(page, 'Log out').click()
  await button(page, 'Log out anyway').click()
  await shows(() => tracksOf(page), Array(4).fill('ended'))
  await page.locator('input[name=user]').fill('Fay')
  await page.keyboard.press('Enter')
  await page.locator('.room-row', { hasText: room.name }).click()
  await microphone(page.getByRole('region', { name: room.name })).waitFor()
})

test('a note is sent although the user opens another room while it is encoded', async (t) => {
  const { page, room } = await meet(t, 'Kim')
  await page.evaluate(() => {
    const { prototype } = window.OfflineAudioContext
    const { decodeAudioData } = prototype
    const held = new Promise((resolve) => { window.release = resolve })
    prototype.decodeAudioData = function (bytes) { return held.then(() => decodeAudioData.call(this, bytes)) }
  })
  await record(page)
  await button(page, 'Send voice message').click()
  await open(page, 'dm~host-kim~kim')
  await page.getByRole('region', { name: room.name }).waitFor({ state: 'detached' })
  await page.evaluate(() => { window.release() })
  assert.equal((await received(room)).type, 'voice')
})

test('a note goes into the open thread, and a room without files has no microphone', async (t) => {
  const { page, room } = await meet(t, 'Gus', { viewport: { width: 1000, height: 700 } })
  const { seq } = await room.post('question')
  await record(page)
  await bubble(page, 'question').hover()
  await button(page, 'Reply in thread').click()
  await shows(() => tracksOf(page), ['ended']) // The thread covers the room's recorder.
  const panel = page.locator('.thread-panel')
  await record(panel)
  await panel.getByLabel('Also send to the room').check()
  await button(panel, 'Send voice message').click()
  const { thread, meta } = await received(room, 2)
  assert.deepEqual([thread, meta], [seq, { in_room: true }])
  await room.update({ allowsFiles: false })
  await microphone(panel).waitFor({ state: 'detached' })
})

test('a recording stops after five minutes, or earlier if the node limits the size of files', async (t) => {
  const { page } = await meet(t, 'Hal')
  await record(page)
  await page.evaluate(() => {
    const now = performance.now.bind(performance)
    performance.now = () => now() + 298_000
  })
  await page.getByText('Recording stopped at the limit of 5:00.').waitFor()

  const small = await start({ set: ['limits.file=70000'] })
  t.after(() => small.stop())
  const other = await meet(t, 'Ida', {}, small.url)
  await microphone(other.page).click()
  await other.page.getByText('Recording stopped at the limit of 0:02.').waitFor()
  assert.deepEqual(await tracksOf(other.page), ['ended'])
  await button(other.page, 'Send voice message').click()
  assert.ok((await received(other.room)).files[0].size <= 64_044)
})

test('any waveform and duration give a player of the same size, and a failed download can be repeated', async (t) => {
  const gate = await startGate(t, node)
  const { page, room } = await meet(t, 'Jon', { origin: gate.url })
  const waveforms = ['x', { length: 1e9 }, [1e300, -5, null, '9', {}], Array(5000).fill(50)]
  for (const waveform of waveforms) await room.post(voice(30, { duration: 1e7 }, { waveform }))
  await room.post(voice(30, { duration: 0 }, 7))
  await shows(() => notes(page).evaluateAll((all) => all.map((one) => `${one.offsetWidth} ${one.offsetHeight} ${one.querySelectorAll('i').length}`)), Array(5).fill('290 48 40'))
  const note = notes(page).nth(3)
  await note.getByText('99:59').waitFor()
  gate.before = ({ incoming }) => incoming.url.includes('/files/') ? { status: 503 } : undefined
  await button(note, 'Play').click()
  await page.getByRole('alert').getByText('Couldn’t play this.').waitFor()
  gate.before = undefined
  await button(note, 'Play').click()
  await shows(() => note.getByRole('slider').getAttribute('max'), '30')
})

const asksBeforeUnload = (page) => page.evaluate(() => !window.dispatchEvent(new window.Event('beforeunload', { cancelable: true })))

test('the screen stays awake during a recording, and a reload asks first until the note is sent or dropped', async (t) => {
  const { page, room } = await meet(t, 'Kit')
  await page.evaluate(() => {
    window.locks = 0
    window.navigator.wakeLock.request = async () => {
      window.locks++
      return { release: async () => { window.locks-- } }
    }
  })
  const state = async () => [await page.evaluate(() => window.locks), await asksBeforeUnload(page)]
  await record(page)
  assert.deepEqual(await state(), [1, true])
  await open(page, 'lobby')
  await shows(state, [0, true])
  await open(page, room.id)
  await button(page, 'Send voice message').click()
  await received(room)
  await shows(state, [0, false])

  await record(page)
  await button(page, 'Your account').click()
  await button(page, 'Log out').click()
  await shows(state, [0, false])
})

test('a voice reply keeps its quote during a visit to another room', async (t) => {
  const { page, room } = await meet(t, 'Max')
  const { seq } = await room.post('a question')
  await bubble(page, 'a question').hover()
  await button(page, 'Reply').click()
  await record(page)
  await open(page, 'lobby')
  await page.getByRole('region', { name: /lobby/i }).waitFor()
  await open(page, room.id)
  await button(page, 'Send voice message').click()
  assert.equal((await received(room, 2)).replyTo, seq)
})

test('a note that the browser cannot decode can be saved, and does not blame the connection', async (t) => {
  const { page, room } = await meet(t, 'Lou')
  await room.post(voice(8, { data: fileOf('note.amr', Buffer.concat([Buffer.from('#!AMR\n'), Buffer.alloc(3200, 0x3c)]), 'audio/amr') }))
  await button(notes(page), 'Play').click()
  const alert = page.locator('.voice-problem')
  assert.equal(await alert.textContent(), 'This browser can’t play this audio format. Download')
  await checkAccess(page)
  const [download] = await Promise.all([page.waitForEvent('download'), alert.getByRole('link').click()])
  assert.equal(download.suggestedFilename(), 'note.amr')
})
