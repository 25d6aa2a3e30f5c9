// Reports in the chat page.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { start } from './madang.mjs'
import { bubble, button, checkAccess, elsewhere, openBrowser } from './people.mjs'
import { until } from './until.mjs'

let node, browser
before(async () => {
  node = await start()
  browser = await openBrowser(node.url)
})
after(async () => {
  await browser?.close()
  await node?.stop()
  assert.deepEqual(browser.faults, [])
})

test('a member reports a message and blocks its writer', async (t) => {
  const [page, owner, writer] = await Promise.all([browser.enter('Rita'), elsewhere(t, node.url, 'olga'), elsewhere(t, node.url, 'walt')])
  const room = await owner.create('market', { kind: 'private', name: 'Market', members: ['rita', 'walt'] })
  const { seq } = await writer.room(room.id).post('Cheap watches, today only')
  await page.evaluate((hash) => { window.location.hash = hash }, room.id)
  const row = page.locator(`article[data-seq="${seq}"]`)
  await bubble(page, 'Cheap watches, today only').hover()
  await button(row, 'Show more').click()
  await button(page, 'Report').click()

  const dialog = page.getByRole('dialog', { name: 'Report' })
  await dialog.getByRole('button', { name: 'Report', disabled: true }).waitFor()
  await dialog.getByLabel('Spam or scam').check()
  await dialog.getByLabel('Details').fill('every day')
  await dialog.getByLabel('Also block walt').check()
  await checkAccess(page)
  await button(dialog, 'Report').click()
  await page.getByText('Thanks. Your report was sent.').waitFor()
  await until(async () => {
    const { reports: [report] } = await owner.call('reports.list', { room: room.id })
    assert.equal(report.message.data.text, 'Cheap watches, today only')
    assert.deepEqual(report.reporters.map(({ user, reason, text }) => [user, reason, text]), [['rita', 'spam', 'every day']])
    return true
  })

  await bubble(page, 'Cheap watches, today only').hover()
  await button(row, 'Show more').click()
  await button(page, 'Report').click()
  await dialog.getByLabel('Details').waitFor()
  await dialog.getByLabel('Also block walt').waitFor({ state: 'detached' })
})
