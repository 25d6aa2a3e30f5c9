// A push service on loopback, and a Chromium that subscribes to it. Chromium's own subscribe would call Google.
import { Buffer } from 'node:buffer'
import { createECDH, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import ece from 'http_ece'
import { launchWithProfile } from './browser.mjs'

export const pushSettings = ['push.contact=mailto:ops@example.com', 'push.allow_private=true']

// startPushService returns a service that decrypts each request. It answers 410 for a subscription that has ended,
// and 403 for another VAPID key than that of the subscription.
export async function startPushService() {
  const subscriptions = []
  const server = createServer(async (request, answer) => {
    const subscription = subscriptions[Number(request.url.slice(1))]
    const { keys, privateKey, vapidKey } = subscription
    const text = String(ece.decrypt(await buffer(request), { version: 'aes128gcm', privateKey, authSecret: keys.auth }))
    const isSigned = !vapidKey || request.headers.authorization.endsWith(`k=${vapidKey}`)
    const status = subscription.hasEnded ? 410 : isSigned ? 201 : 403
    subscription.received.push(JSON.parse(text))
    if (status === 201) await subscription.deliver?.(text)
    answer.writeHead(status).end()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    subscribe(vapidKey, deliver) {
      const privateKey = createECDH('prime256v1')
      const keys = { p256dh: privateKey.generateKeys('base64url'), auth: randomBytes(16).toString('base64url') }
      const endpoint = `http://127.0.0.1:${server.address().port}/${subscriptions.length}`
      const subscription = { endpoint, keys, privateKey, vapidKey, deliver, received: [], hasEnded: false }
      subscriptions.push(subscription)
      return subscription
    },
    close() {
      server.closeAllConnections()
      server.close()
    },
  }
}

// replacePushManager runs in each page, and passes its subscriptions to the test.
function replacePushManager() {
  const wrap = (found) => found && {
    options: { applicationServerKey: Uint8Array.from(found.key).buffer },
    toJSON: () => ({ endpoint: found.endpoint, expirationTime: null, keys: found.keys }),
    unsubscribe: () => window.testPush('unsubscribe'),
  }
  Object.assign(window.PushManager?.prototype ?? {}, {
    getSubscription: async () => wrap(await window.testPush('get')),
    subscribe: async ({ applicationServerKey }) => wrap(await window.testPush('subscribe', [...applicationServerKey])),
  })
}

// openPushBrowser returns a browser whose service workers get the pushes of the service. It has one subscription at a time.
export async function openPushBrowser(service) {
  const dir = await mkdtemp(join(tmpdir(), 'madang-profile-'))
  const context = await launchWithProfile(dir, { viewport: { width: 1100, height: 760 }, locale: 'en', timezoneId: 'Asia/Seoul' })
  context.setDefaultTimeout(60_000)
  const [blank] = context.pages()
  const devtools = await context.newCDPSession(blank)
  const registrations = new Map() // ids by origin
  devtools.on('ServiceWorker.workerRegistrationUpdated', (update) => {
    for (const { scopeURL, registrationId, isDeleted } of update.registrations) {
      if (!isDeleted) registrations.set(new URL(scopeURL).origin, registrationId)
    }
  })
  await devtools.send('ServiceWorker.enable')

  const browser = {
    context,
    faults: [],
    subscription: undefined, // the newest one
    refusesToSubscribe: false,
    deliver: (origin, data) => devtools.send('ServiceWorker.deliverPushMessage', { origin, registrationId: registrations.get(origin), data }),
    worker: (origin) => context.serviceWorkers().findLast((worker) => worker.url().startsWith(`${origin}/`)),
    // withShown runs a function in the worker, with the notifications on the screen.
    withShown: async (origin, run, argument) => (await browser.worker(origin)?.evaluateHandle(listInWorker))?.evaluate(run, argument),
    shown: async (origin) => await browser.withShown(origin, (all) => all.map(({ title, body }) => `${title}: ${body}`).sort()) ?? [],
    tap: (origin, text) => browser.withShown(origin, tapInWorker, text),
    async reset(origin) {
      await browser.withShown(origin, (all) => { for (const notification of all) notification.close() })
      await Promise.all(context.pages().filter((page) => page !== blank).map((page) => page.close()))
      const page = await context.newPage()
      await page.goto(`${origin}/console/icon.svg`)
      await page.evaluate(() => { window.localStorage.clear() })
      await page.close()
      Object.assign(browser, { subscription: undefined, refusesToSubscribe: false })
    },
    async close() {
      await context.close()
      await rm(dir, { recursive: true, force: true })
    },
  }
  context.on('weberror', (error) => browser.faults.push(String(error.error())))
  context.on('console', (message) => { if (/Content Security Policy|Trusted/.test(message.text())) browser.faults.push(message.text()) })
  await context.addInitScript(replacePushManager)
  await context.exposeBinding('testPush', ({ page }, action, key) => {
    if (action === 'unsubscribe') return browser.subscription.hasEnded = true
    if (action === 'subscribe') {
      if (browser.refusesToSubscribe) throw new Error('Registration failed - push service error')
      const { origin } = new URL(page.url())
      browser.subscription = service.subscribe(Buffer.from(key).toString('base64url'), (text) => browser.deliver(origin, text))
    }
    const { endpoint, keys, vapidKey, hasEnded = true } = browser.subscription ?? {}
    return hasEnded ? null : { endpoint, keys, key: [...Buffer.from(vapidKey, 'base64url')] }
  })
  return browser
}

// listInWorker takes the library's lock; client/src/push/lock.ts says why.
const listInWorker = () => globalThis.navigator.locks.request('madang-notifications', () => globalThis.registration.getNotifications())

// tapInWorker taps the notification whose body has a text. Only a real tap may focus or open a window, so it returns which of them the worker tried.
async function tapInWorker(all, text) {
  const tried = []
  globalThis.WindowClient.prototype.focus = async () => tried.push('focus')
  globalThis.clients.openWindow = async (url) => tried.push(url)
  const notification = all.find(({ body }) => body.includes(text))
  const event = new globalThis.NotificationEvent('notificationclick', { notification })
  await new Promise((done) => {
    event.waitUntil = done
    globalThis.dispatchEvent(event)
  })
  return tried
}
