// In Chromium, today's pages open what the pages of each release have saved. golden/record-pages.mjs writes the fixtures.
import { after, test } from 'node:test'
import { logIn } from '@madang/chat'
import { isSince050, openFixture, releases, replaced, storedMessages } from './golden/fixtures.mjs'
import { password, serveSite, withPasswords } from './golden/site.mjs'
import { writeStorage } from './golden/storage.mjs'
import { bubble, button } from './people.mjs'
import { openPages, visitor } from './support.mjs'
import { shows } from './until.mjs'

const pages = await openPages()
after(() => pages.close())

const ofAnn = ['ann: sent', 'ann: sent with a file, note.txt: a sent file', 'ann: unsent', 'ann: unsent with a file, note.txt: an unsent file']

// reopen opens an address in a tab that has the storage.
function reopen(t, address, storage, time, { isOffline = false } = {}) {
  return pages.visit(t, address, {
    serviceWorkers: isOffline ? 'block' : 'allow',
    async prepare(page) {
      await page.clock.setSystemTime(time)
      await serveSite(page)
      if (isOffline) {
        await page.routeWebSocket(/mqtt/, () => {})
        await page.route(({ pathname }) => /^\/(api|mqtt)\b/.test(pathname), (route) => route.abort())
      }
      await page.goto(new URL('/site/empty', address).href)
      await page.evaluate(writeStorage, storage)
    },
  })
}

// continues checks that a page shows its draft, and that the node gets its unsent messages.
async function continues(page, node, { token }, room, messages = ofAnn) {
  await bubble(page, 'unsent').waitFor()
  await shows(() => page.locator('textarea').inputValue(), 'a draft')
  await shows(() => storedMessages(node, token, room), messages)
}

for (const release of releases) {
  test(`the pages open what ${release} has saved with passwords`, async (t) => {
    const { node, device, savedAt } = await openFixture(release, 'pages', await withPasswords(t))
    t.after(() => node.stop())
    const ann = await logIn(node.url, 'ann', password)

    if (isSince050(release)) {
      for (const [tab, path] of [['page', '/chat/#page'], ['saving', '/site/saving']]) {
        await t.test(`saved rooms of ${path} without a connection`, async (t) => {
          const page = await reopen(t, node.url + path, device[tab], savedAt, { isOffline: true })
          for (const text of ['sent', 'sent with a file', 'unsent']) await bubble(page, text).waitFor()
        })
      }
      await t.test('element with save-rooms', async (t) => {
        await continues(await reopen(t, `${node.url}/site/saving`, device.saving, savedAt), node, ann, 'saving')
      })
    }
    await t.test('chat page', async (t) => {
      const page = await reopen(t, `${node.url}/chat/#page`, device.page, savedAt)
      await continues(page, node, ann, 'page')
      await page.locator('html[lang=ko]').waitFor({ state: 'attached' })
    })
    await t.test('element', async (t) => {
      await continues(await reopen(t, `${node.url}/site/element`, device.element, savedAt), node, ann, 'element')
    })
    await t.test('board', async (t) => {
      const page = await reopen(t, `${node.url}/examples/board/`, device.board, savedAt)
      await button(page, 'Send out 500 riders').waitFor()
    })
    await t.test('status page', async (t) => {
      const page = await reopen(t, node.ops, device.status, savedAt)
      await page.getByText('Leader', { exact: true }).waitFor()
    })
  })

  test(`the pages open what ${release} has saved with a node for development`, async (t) => {
    const { node, device, savedAt } = await openFixture(release, 'pages-dev')
    t.after(() => node.stop())

    await t.test('chat page', async (t) => {
      await continues(await reopen(t, `${node.url}/chat/#lobby`, device.page, savedAt), node, await logIn(node.url, 'ann', 'x'), 'lobby')
    })
    await t.test('console', async (t) => {
      const page = await reopen(t, `${node.url}/console/`, device.admin, savedAt)
      await page.locator('.screens').waitFor()
    })
    await t.test('inbox', async (t) => {
      const page = await reopen(t, `${node.url}/support/inbox/`, device.inbox, savedAt)
      await page.getByRole('switch', { name: 'On duty' }).waitFor()
    })
    await t.test('widget', async (t) => {
      // No setting lets a visitor's token last above 30 days. So the storage gets the names and the token of a new visitor.
      const old = JSON.parse(Object.entries(device.widget.local).find(([key]) => key.endsWith(':login'))[1])
      const { login, room } = await visitor(t, node.url)
      await room.post('sent')
      const storage = replaced(device.widget, ['token', 'user', 'room'].map((field) => [old[field], login[field]]))
      const page = await reopen(t, `${node.url}/site/widget`, storage, savedAt)
      await page.locator('iframe').waitFor() // it opens without a click
      await continues(page.frameLocator('iframe'), node, login, login.room, [`${login.user}: sent`, `${login.user}: unsent`])
    })
  })
}
