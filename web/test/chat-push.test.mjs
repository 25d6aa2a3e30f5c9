// Push on the chat page, from a real node through a push service on loopback to the service worker in Chromium.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { writeConversation } from './conversation.mjs'
import { start } from './madang.mjs'
import { bubble, button, checkAccess, elsewhere } from './people.mjs'
import { openPushBrowser, pushSettings, startPushService } from './push-service.mjs'
import { shows, until } from './until.mjs'

let node, service, browser
before(async () => {
  [node, service] = await Promise.all([start({ set: [...pushSettings, 'limits.messages_per_second=0'] }), startPushService()])
  browser = await openPushBrowser(service)
  await browser.context.grantPermissions(['notifications'])
})
afterEach(async () => {
  await browser.reset(node.url)
  assert.deepEqual(browser.faults.splice(0), [])
})
after(async () => {
  await browser?.close()
  service?.close()
  await node?.stop()
})

// enter logs in. prepare runs in the page before its own scripts.
async function enter(name, prepare) {
  const page = await browser.context.newPage()
  if (prepare) await page.addInitScript(prepare)
  await page.goto(`${node.url}/chat/`)
  await page.getByRole('textbox').fill(name)
  await page.keyboard.press('Enter')
  await page.locator('.composer').waitFor()
  return page
}

async function enterWithPush(name) {
  const page = await enter(name)
  await button(page, 'Turn on notifications').click()
  await page.getByText('Notifications are on.').waitFor()
  return page
}

async function openSettings(page) {
  await page.locator('.me').click()
  await page.locator('.popup .icon-bell').click()
  await page.locator('dialog select').first().waitFor()
}

const expectShown = (wanted) => shows(() => browser.shown(node.url), wanted)

// The tab keeps its login while it is away. A user who is offline gets a push at once.
const leave = (page) => page.goto('about:blank')
const comeBack = (page, room = 'lobby') => page.goto(`${node.url}/chat/#${room}`)
const deviceSwitch = (page) => page.getByRole('switch', { name: 'Notifications on this device' })

async function endpointsOf(chat) {
  const { devices } = await chat.call('devices.list')
  return devices.flatMap(({ push = [] }) => push).map(({ token }) => JSON.parse(token).endpoint)
}

test('a closed page shows one notification for a room and none for a muted room, and reading the room closes it', async (t) => {
  const page = await enterWithPush('Ann')
  const bob = await elsewhere(t, node.url, 'bob')
  for (const name of ['Muted', 'Club']) await bob.create(name.toLowerCase(), { kind: 'private', name, members: ['ann'] })
  const ann = await elsewhere(t, node.url, 'ann')
  await ann.room('muted').setNotify('none')
  await Promise.all([ann.close(), leave(page)])

  await bob.room('muted').post('nobody hears this')
  await bob.room('club').post('<b>A game</b> tonight?')
  await expectShown(['Club: bob: <b>A game</b> tonight?'])
  const { received } = browser.subscription
  await shows(() => received.map(({ notification }) => notification.data.room), ['club'])

  await browser.deliver(node.url, JSON.stringify(received[0])) // as a new leader may do
  const rings = () => browser.withShown(node.url, (all) => all.map((one) => one.renotify))
  await until(async () => isDeepStrictEqual(await rings(), [false]))
  await bob.room('club').post('At eight')
  await expectShown(['Club: bob: At eight'])
  assert.deepEqual(await rings(), [true])

  await comeBack(page, 'club')
  await bubble(page, 'At eight').waitFor()
  await expectShown([])
})

// pushFrom gives the worker a push for a room, without the node.
const pushFrom = (room, user) => browser.deliver(node.url, JSON.stringify({
  notification: { title: room, body: 'Hi', tag: room, data: { namespace: 'chat', user, room, seq: 1 } },
}))

test('pushes that arrive together, as after a night offline, all keep their notifications', async () => {
  await leave(await enterWithPush('Rob'))
  // Chromium loses a notification only in some overlaps of these calls, so the test allows none.
  const calls = await browser.worker(node.url).evaluateHandle(() => {
    const calls = { running: 0, most: 0 }
    for (const name of ['showNotification', 'getNotifications']) {
      const call = globalThis.registration[name].bind(globalThis.registration)
      globalThis.registration[name] = (...args) => {
        calls.most = Math.max(calls.most, ++calls.running)
        return call(...args).finally(() => { calls.running-- })
      }
    }
    return calls
  })
  const rooms = ['a', 'b', 'c', 'd', 'e']
  await Promise.all(rooms.map((room) => pushFrom(room, 'rob')))
  await expectShown(rooms.map((room) => `${room}: Hi`))
  assert.equal(await calls.evaluate(({ most }) => most), 1)
})

test('a page that hangs while it closes notifications cannot prevent a push', async () => {
  const page = await enterWithPush('Sam')
  await page.evaluate(() => new Promise((locked) => {
    const shown = new Promise((resolve) => { window.navigator.serviceWorker.onmessage = resolve })
    void window.navigator.locks.request('madang-notifications', () => {
      locked()
      return shown
    })
  }))
  await pushFrom('club', 'another')
  await expectShown(['club: Hi'])
})

test('an open, hidden page leaves a message to the push, and a tap opens its room', async (t) => {
  const page = await enterWithPush('Cat')
  await page.evaluate(() => {
    window.own = []
    window.Notification = new Proxy(window.Notification, { construct: (_, [title]) => [window.own.push(title)] })
    window.navigator.setAppBadge = async (count) => { window.badge = count }
    Object.defineProperty(document, 'hidden', { value: true })
  })
  const dan = await elsewhere(t, node.url, 'dan')
  await dan.direct('cat').post('Lunch?')
  await expectShown(['dan: Lunch?'])
  await shows(() => page.evaluate(() => [window.own, window.badge]), [[], 1])

  assert.deepEqual(await browser.tap(node.url, 'Lunch?'), ['focus'])
  await bubble(page, 'Lunch?').waitFor()
  assert.deepEqual(await page.evaluate(() => window.own), [], 'the page was not loaded again')
  await expectShown([])

  await leave(page)
  await browser.deliver(node.url, JSON.stringify(browser.subscription.received[0]))
  await expectShown(['dan: Lunch?'])
  assert.deepEqual(await browser.tap(node.url, 'Lunch?'), [`${node.url}/chat/#dm~cat~dan`])
})

test('a logout unsubscribes and closes the notifications, and the node sends no more', async (t) => {
  const page = await enterWithPush('Eve')
  const fay = await elsewhere(t, node.url, 'fay')
  const room = await fay.create('both', { kind: 'private', name: 'Both', members: ['eve', 'gus'] })
  await openSettings(page)
  await button(page, 'Send a test').click()
  await page.getByText('Sent. If nothing appears').waitFor()
  await expectShown(['Madang: Notifications are working.'])
  await page.keyboard.press('Escape')

  await page.locator('.me').click()
  await button(page, 'Log out').click()
  await expectShown([])
  const { subscription } = browser
  await until(() => subscription.hasEnded)
  const [eve, gus] = await Promise.all([elsewhere(t, node.url, 'eve'), elsewhere(t, node.url, 'gus')])
  await until(async () => (await endpointsOf(eve)).length === 0)
  const witness = service.subscribe()
  await gus.push.setToken('webpush', JSON.stringify({ endpoint: witness.endpoint, keys: witness.keys }))
  await Promise.all([eve.close(), gus.close()])

  await room.post('after the logout')
  await until(() => witness.received.length > 0)
  assert.equal(subscription.received.length, 1)
  assert.deepEqual(await page.evaluate(() => Object.keys(window.localStorage).filter((key) => key.includes('push'))), [])
})

test('the page asks for the permission during the click, and unsubscribes when another device logs it out', async (t) => {
  const page = await enter('Pam', () => {
    const ask = window.Notification.requestPermission
    window.Notification.requestPermission = () => {
      window.askedDuring = window.event?.type
      return ask()
    }
  })
  await button(page, 'Turn on notifications').click()
  await page.getByText('Notifications are on.').waitFor()
  assert.equal(await page.evaluate(() => window.askedDuring), 'click')

  const pam = await elsewhere(t, node.url, 'pam')
  await pam.push.test({ title: 'Madang', body: 'private' })
  await expectShown(['Madang: private'])
  await pam.devices.removeOthers()
  await expectShown([])
  await until(() => browser.subscription.hasEnded)
})

test('each start repairs the token, and the switch removes it', async (t) => {
  const page = await enterWithPush('Hal')
  const hal = await elsewhere(t, node.url, 'hal')
  const isCurrent = async () => !browser.subscription.hasEnded && isDeepStrictEqual(await endpointsOf(hal), [browser.subscription.endpoint])
  const { devices } = await hal.call('devices.list')
  const device = await page.evaluate(() => JSON.parse(window.sessionStorage.getItem('madang-chat:login')).device)
  assert.deepEqual(devices.filter(({ push }) => push).map((one) => one.device), [device])

  await hal.call('devices.push', { device, provider: 'webpush', token: '' })
  await page.reload()
  await until(isCurrent)

  const first = browser.subscription
  first.vapidKey = first.keys.p256dh // as if the node had had another key
  await page.reload()
  await until(async () => first.hasEnded && await isCurrent())

  browser.subscription.hasEnded = true
  await browser.worker(node.url).evaluate(() => {
    globalThis.dispatchEvent(Object.assign(new globalThis.Event('pushsubscriptionchange'), { waitUntil() {} }))
  })
  await until(isCurrent)

  await openSettings(page)
  await deviceSwitch(page).uncheck()
  await until(async () => browser.subscription.hasEnded && (await endpointsOf(hal)).length === 0)
  await deviceSwitch(page).check()
  await until(isCurrent)
})

test('a second user of the browser takes over its subscription', async () => {
  const ida = await enterWithPush('Ida')
  const first = browser.subscription
  await enterWithPush('Joe')
  assert.ok(first.hasEnded && !browser.subscription.hasEnded)
  await ida.bringToFront()
  await openSettings(ida)
  await shows(() => deviceSwitch(ida).isChecked(), false)
  await ida.keyboard.press('Escape')
  await ida.locator('.me').click()
  await Promise.all([ida.waitForResponse(/auth\/logout/), button(ida, 'Log out').click()])
  assert.equal(browser.subscription.hasEnded, false)
})

test('the settings store the choices, and the language follows the page', async (t) => {
  const page = await enterWithPush('Kim')
  const { push } = await elsewhere(t, node.url, 'kim')
  await openSettings(page)
  await page.getByLabel('Show in notifications').selectOption('Name only')
  await page.getByRole('switch', { name: 'Quiet hours' }).check()
  await page.getByLabel('From').fill('23:30')
  await page.getByLabel('To', { exact: true }).fill('06:15')
  await shows(() => push.choices, { content: 'sender', lang: 'en', quiet: { from: '23:30', to: '06:15', zone: 'Asia/Seoul' } }, push)
  await page.getByLabel('Pause notifications').selectOption('For 8 hours')
  await shows(() => Math.round((push.choices.pausedUntil - Date.now()) / 3_600_000), 8, push)
  await button(page, 'Send a test').click()
  await page.getByText('Not sent, because notifications are paused').waitFor()

  await page.getByLabel('Pause notifications').selectOption('Resume now')
  await page.getByRole('switch', { name: 'Quiet hours' }).uncheck()
  await page.keyboard.press('Escape')
  await page.locator('.me').click()
  await button(page, '한국어').click()
  await shows(() => push.choices, { content: 'sender', lang: 'ko' }, push)
})

test('without a push service the page shows its own notifications, which obey the choices', async (t) => {
  browser.refusesToSubscribe = true
  const page = await enter('Lee')
  await button(page, 'Not now').click()
  await page.reload()
  await openSettings(page)
  assert.equal(await page.locator('.offer').count(), 0)
  await deviceSwitch(page).click()
  await page.getByRole('alert').getByText('couldn’t reach its push service').waitFor()
  await page.getByText('while this page is open').waitFor()
  await page.evaluate(() => {
    window.own = []
    window.Notification = new Proxy(window.Notification, { construct: (_, [title, { body }]) => [window.own.push(`${title}: ${body}`)] })
    Object.defineProperty(document, 'hidden', { value: true })
  })
  const [lee, max] = await Promise.all([elsewhere(t, node.url, 'lee'), elsewhere(t, node.url, 'max')])
  const send = async (text) => {
    await max.direct('lee').post(text)
    await page.locator('.room-row', { hasText: text }).waitFor()
  }
  const inHours = (hours) => new Date(Date.now() + hours * 3_600_000).toISOString().slice(11, 16)
  await lee.push.choose({ content: 'sender', quiet: { from: inHours(-1), to: inHours(1), zone: 'UTC' } })
  await page.getByText('Time zone: UTC').waitFor()
  await send('in the quiet hours')
  await lee.push.choose({ quiet: null, pausedUntil: Date.now() + 3_600_000 })
  await page.locator('.quiet-hours').waitFor({ state: 'detached' })
  await send('in the pause')
  await lee.push.choose({ pausedUntil: null })
  await page.getByRole('option', { name: 'Not paused' }).waitFor({ state: 'attached' })
  await send('a secret')
  await shows(() => page.evaluate(() => window.own), ['max: New message'])
})

const obstacles = {
  'Notifications are blocked': () => {
    Object.defineProperty(window.Notification, 'permission', { value: 'denied' })
  },
  'need a secure connection': () => {
    Object.defineProperty(window, 'isSecureContext', { value: false })
    for (const name of ['PushManager', 'Notification']) delete window[name]
  },
  'Add to Home Screen': () => {
    Object.defineProperty(window.navigator, 'userAgent', { value: 'Mozilla/5.0 (iPhone; CPU iPhone OS 18_4 like Mac OS X) Safari/604.1' })
    for (const name of ['PushManager', 'Notification']) delete window[name]
  },
}

test('a denied permission, plain http and an iPhone outside the home screen explain themselves', async () => {
  for (const [text, prepare] of Object.entries(obstacles)) {
    const page = await enter('Ned', prepare)
    if (text.includes('Home')) await button(page, 'Turn on notifications').click()
    else await openSettings(page)
    await page.locator('dialog .note', { hasText: text }).waitFor()
    assert.equal(await deviceSwitch(page).count() + await page.locator('.offer').count(), 0)
    await record(page, text.replaceAll(' ', '-'))
    await page.close()
  }
})

test('the page installs as an app, and starts from its worker', async () => {
  const page = await enterWithPush('Oli')
  const devtools = await browser.context.newCDPSession(page)
  assert.deepEqual((await devtools.send('Page.getInstallabilityErrors')).installabilityErrors, [])
  const { url, errors, data } = await devtools.send('Page.getAppManifest')
  assert.deepEqual(errors, [])
  assert.equal((await fetch(url)).headers.get('Content-Type'), 'application/manifest+json')
  const { icons } = JSON.parse(data)
  assert.ok(icons.some(({ purpose }) => purpose === 'maskable'))
  const apple = { src: await page.locator('link[rel=apple-touch-icon]').getAttribute('href'), sizes: '180x180' }
  for (const { src, sizes } of [...icons, apple]) {
    const header = new DataView(await (await fetch(new URL(src, url))).arrayBuffer())
    assert.equal(`${header.getUint32(16)}x${header.getUint32(20)}`, sizes, src)
  }

  assert.equal((await page.reload()).fromServiceWorker(), true)
  await assert.rejects(page.evaluate(() => window.navigator.serviceWorker.register('worker.js')), /TrustedScriptURL/)
  await assert.rejects(page.evaluate(() => window.trustedTypes.createPolicy('madang-worker', {})), /already exists/)
  browser.faults.length = 0
})

const shots = process.env.MADANG_SCREENSHOTS

// record checks a screen. With MADANG_SCREENSHOTS=DIRECTORY it checks all looks, and saves a picture of each.
async function record(page, screen) {
  const looks = shots ? [360, 768, 1280].flatMap((width) => [[width, 'light'], [width, 'dark']]) : [[360, screen.endsWith('ko') ? 'dark' : 'light']]
  for (const [width, colorScheme] of looks) {
    await page.setViewportSize({ width, height: 780 })
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
    if (shots) await page.screenshot({ path: join(shots, `${screen}-${width}-${colorScheme}.png`) })
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth > window.innerWidth), false, `${screen} is too wide`)
    await checkAccess(page, screen)
  }
}

test('axe-core finds nothing in the offer and the settings', async (t) => {
  if (shots) await writeConversation(t, node)
  for (const language of ['en', 'ko']) {
    const page = await enter('Mia Park', `localStorage.clear(); localStorage.setItem('madang-chat:language', '${language}')`)
    await page.evaluate(() => { window.location.hash = '' })
    await page.locator('.offer').waitFor()
    await record(page, `offer-${language}`)
    await page.locator('.offer .link').click()
    await page.locator('.offer').waitFor({ state: 'detached' })
    await page.locator('.toast .icon-close').click()
    await openSettings(page)
    await page.locator('dialog .switch input').last().check()
    await page.locator('.notify-test button').click()
    await page.locator('.notify-test .hint:not(:empty)').waitFor()
    await record(page, `settings-${language}`)
    await page.close()
  }
})
