// What a user has typed or attached is never lost, also in the engines that are not Chromium's.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { logIn } from '@madang/chat'
import { png, startGate } from '../files.mjs'
import { elsewhere } from '../people.mjs'
import { shows } from '../until.mjs'
import { serve } from './site.mjs'
import { enter, expectNoFaults, hasTexts, startNode, visit, write } from './steps.mjs'
import { engines, keys } from './webdriver.mjs'

const home = await mkdtemp(join(tmpdir(), 'madang-drafts-'))
after(() => rm(home, { recursive: true }))
const picture = join(home, 'kept.png')
await writeFile(picture, png(400, 300))

for (const [name, engine] of Object.entries(engines)) {
  test(`drafts in ${name}`, async (t) => {
    const node = await startNode(t)
    const [gate, bob] = await Promise.all([startGate(t, node), elsewhere(t, node.url, 'bob')])
    const page = await enter(t, engine, gate.url, 'ann')
    const setOffline = (on) => {
      gate.before = on ? ({ answer }) => { answer.destroy() } : undefined
      gate.setOffline(on)
    }
    t.afterEach(() => { setOffline(false) })
    async function meet(id) {
      const room = await bob.create(id, { kind: 'private', name: id, members: ['ann'] })
      await room.open()
      await room.post('welcome')
      await visit(page, id)
      await hasTexts(page, '.room', ['welcome'])
      await page.find('[aria-label="Attach files"]')
      return room
    }
    const sentTo = (room) => room.messages.filter(({ from }) => from.id === 'ann').map(({ data, files }) => [data.text ?? '', files?.[0]?.name])

    await t.test('a picture and its caption return after a visit to another room', async () => {
      const room = await meet('album')
      const draft = () => page.run(() => [document.querySelectorAll('.tray li').length, document.querySelector('textarea')?.value])
      await page.attach(picture)
      await page.click('textarea')
      await page.type('a caption')
      await shows(draft, [1, 'a caption'])
      await meet('elsewhere')
      await shows(draft, [0, ''])
      await visit(page, 'album')
      await shows(draft, [1, 'a caption'])
      await write(page, 'textarea', '')
      await shows(() => sentTo(room), [['a caption', 'kept.png']], room)
    })

    await t.test('a text, a picture and a text that are sent offline arrive in that order', async () => {
      const room = await meet('order')
      setOffline(true)
      await page.find('.banner')
      await write(page, 'textarea', 'first')
      await page.attach(picture)
      await page.find('.tray li')
      await write(page, 'textarea', 'second')
      await shows(() => page.texts('.tray li'), [])
      await write(page, 'textarea', 'third')
      await hasTexts(page, '.room', ['welcome', 'first', 'second', 'third'])
      setOffline(false)
      await shows(() => sentTo(room), [['first', undefined], ['second', 'kept.png'], ['third', undefined]], room)
      await hasTexts(page, '.room', ['welcome', 'first', 'second', 'third'])
    })

    await t.test('a text that was written offline before a ban can be seen and discarded, also after a reload', async () => {
      const room = await meet('strict')
      setOffline(true)
      await page.find('.banner')
      await write(page, 'textarea', 'my last words')
      await room.moderation.ban('ann')
      setOffline(false)
      await page.find('.unsent', 'my last words')
      await expectNoFaults(page)
      await page.reload()
      await page.find('.room-row', 'Not sent')
      await page.click('.unsent button', 'Discard')
      await shows(() => page.run(() => /my last words|Not sent/.test(document.body.textContent)), false)
    })

    await t.test('three live messages of an outage return when the room refuses them', async () => {
      const room = await bob.create('stream', { kind: 'public' })
      const { token } = await logIn(node.url, 'fan', 'x')
      await page.go(await serve(t, `<script type="module" src="${gate.url}/lib/live.js"></script>
        <madang-chat url="${gate.url}" room="stream" token="${token}" layout="live"></madang-chat>`))
      await page.point('.live-field input') // WebKit's driver cannot click in a shadow root
      await page.xdotool('click', 1)
      await page.find('.live-field input:focus')
      await page.type(`before${keys.enter}`)
      await page.find('article[data-seq]', 'before')
      setOffline(true)
      await page.find('.live-foot', 'Connecting…')
      await page.type(['one', 'two', 'three', 'typed'].join(keys.enter))
      await room.moderation.freeze(true)
      setOffline(false)
      const field = () => page.run(() => document.querySelector('madang-chat').shadowRoot.querySelector('.live-field input').value)
      await shows(field, 'typed one two three', undefined, 60_000)
    })
  })
}
