// Today's SDK opens the waiting files, receipts and previews that the SDK of each release has saved.
// With MADANG_GOLDEN, which scripts/golden.sh sets, the test first records a new release.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { connect, logIn } from '@madang/chat'
import { png } from '../files.mjs'
import { openFixture, releases, startLasting, storedMessages, twoHoursOld, writeFixture } from '../golden/fixtures.mjs'
import { shows, until } from '../until.mjs'
import { launch, newDirectory, saveFile, sdk, tokenOf } from './app.mjs'

const fixture = `${sdk}-messenger`
const withoutMessenger = ['bc1337a', '192c577', 'fe15de5', 'ad243c2']
const options = { set: ['auth.login_ttl=1h'] }

const screenOf = async (app) => ({
  pending: await app.do('pending'), receipts: await app.do('receipts', 'I am late'), preview: await app.do('preview', 'photo'),
})

if (process.env.MADANG_GOLDEN) {
  test('record what a messenger saves', async (t) => {
    const node = await startLasting(options)
    const bob = connect({ url: node.url, login: () => logIn(node.url, 'bob', 'x') })
    t.after(() => node.stop())
    t.after(() => bob.close())
    const team = await bob.create('team', { kind: 'private', members: ['ann'] })
    await team.open()
    await team.post({ text: 'photo', files: [new globalThis.File([png(1600, 1200, [0, 0, 200])], 'photo.png')] })
    const app = await launch(t, node.url).enter('ann', 'team')
    await app.do('send', 'I am late')
    await until(() => team.messages.length === 2, team)
    team.markRead()
    await shows(() => app.do('receipts', 'I am late'), [['bob'], []])
    assert.ok(await app.do('preview', 'photo') > 100)
    await app.do('pause')
    await app.do('attach', `${saveFile('a note')} waiting`)
    await app.do('pause')
    const screen = await screenOf(app)
    await Promise.all([app.kill(), bob.close()])
    // Latin-1 keeps each byte of a picture, and leaves addresses and times readable for the fixture's replacements.
    const saved = Object.fromEntries(readdirSync(app.dir).map((name) => [name, readFileSync(join(app.dir, name), 'latin1')]))
    await writeFixture(fixture, node, { screen, saved })
  })
}

for (const release of releases.filter((name) => !withoutMessenger.includes(name))) {
  test(`the messenger of ${release} shows receipts and previews offline, and sends its waiting file`, async (t) => {
    const { node, savedAt, device } = await openFixture(release, fixture, options)
    t.after(() => node.stop())
    const dir = newDirectory()
    for (const [name, bytes] of Object.entries(twoHoursOld(device.saved, savedAt))) writeFileSync(join(dir, name), bytes, 'latin1')
    const app = launch(t, node.url, { dir })
    await app.do('open', 'team')
    assert.deepEqual(await screenOf(app), device.screen)
    await app.resume()
    await app.shows('unsent', 0)
    assert.match((await storedMessages(node, await tokenOf(node, 'bob'), 'team')).at(-1), /^ann: waiting, .*: a note$/)
  })
}
