// Runs axe-core on the main screens. With MADANG_SCREENSHOTS=DIRECTORY it also saves them, in both schemes and languages.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { fill, languages } from './content.mjs'
import { shows, useCluster } from './nodes.mjs'

const world = useCluster()
const directory = process.env.MADANG_SCREENSHOTS
const colourOf = place => place.evaluate(element => window.getComputedStyle(element).color)

for (const [language, ownScheme] of [['en', 'light'], ['ko', 'dark']]) {
  test(`the screens have no serious fault of accessibility, and fit 360 px: ${language}`, async t => {
    const { names, group, lines, pair, rooms, mutedRow, controls } = languages[language]
    const phone = await world.phone(t, { locale: language, colorScheme: ownScheme, deviceScaleFactor: directory ? 2 : 1 })
    const user = await fill(world, language)
    const { page } = phone
    const faults = []
    async function check(screen, shown) {
      await shown.waitFor()
      for (const colorScheme of directory ? ['light', 'dark'] : [ownScheme]) {
        await page.emulateMedia({ colorScheme })
        await shows(() => page.locator('#root').evaluate(root => root.innerHTML.includes('background-color: rgb(21, 24, 29)')), colorScheme === 'dark')
        await phone.settle()
        if (colorScheme === ownScheme) faults.push(...(await phone.seriousFaults()).map(fault => `${screen}: ${fault}`))
        if (directory) await page.screenshot({ path: join(directory, `${language}-${colorScheme}-${screen}.png`) })
      }
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360, screen)
    }

    await check('login', page.locator('input[type=password]'))
    await phone.press(controls.signUp)
    await check('sign-up', page.getByRole('heading', { name: controls.signUp }))
    await phone.press(controls.haveAccount)
    await phone.logIn(user)
    await check('rooms', phone.row(rooms[0][0]))
    await page.getByRole('button', { name: mutedRow }).waitFor()
    await phone.row(names[1]).click()
    await check('pair', phone.bubble(pair[0]))
    assert.equal(await colourOf(phone.bubble('👍')), await colourOf(page.getByRole('heading'))) // it has no bubble
    await phone.press(controls.back)
    await phone.row(group).click()
    await page.locator('img[src*="/api/"]').waitFor({ state: 'attached' })
    await check('group', page.getByRole('checkbox', { name: '❤️' }))
    await phone.hold(phone.bubble(lines[4]))
    await check('menu', page.getByRole('dialog'))
    await phone.press(controls.report)
    await check('report', page.getByRole('radiogroup'))
    await phone.press(controls.close)
    await phone.press(controls.details)
    await check('details', phone.row(`${names[3]} @\\w+`))
    await phone.press(controls.back)
    await phone.press(controls.back)
    await phone.press(controls.newGroup)
    await page.getByRole('checkbox', { name: names[1] }).click()
    await check('new-group', page.getByRole('checkbox', { checked: true }))
    await phone.press(controls.back)
    await phone.tab(controls.people)
    await check('people', phone.row(`${names[5]} @\\w+`))
    await phone.tab(controls.account)
    await check('account', page.getByRole('switch').first())
    assert.deepEqual(faults, [])
  })
}
