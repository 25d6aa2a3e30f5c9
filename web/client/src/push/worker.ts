// The service worker that shows a node's pushes. Apps import it as @madang/chat/push-worker, or from /lib/push-worker.js.
// It handles no requests and has no cache, and it ignores the pushes and notifications of other senders.

import type { About } from './browser.js'
import { lockNotifications } from './lock.js'

// TypeScript cannot load the types of a worker beside those of a page, so these are the parts in use.
interface Tab {
  readonly url: string
  focus(): Promise<unknown>
  postMessage(message: unknown): void
}

interface Lasting {
  waitUntil(work: Promise<unknown>): void
}

interface WorkerEvents {
  push: Lasting & { readonly data: { json(): unknown } | null }
  notificationclick: Lasting & { readonly notification: Notification }
  pushsubscriptionchange: Lasting
}

declare const self: {
  /** An app sets this to add its own options, such as icon and badge, to each notification. */
  readonly madangNotification?: NotificationOptions
  readonly registration: ServiceWorkerRegistration
  readonly navigator: Partial<Navigator>
  readonly clients: {
    matchAll(options: { type: 'window'; includeUncontrolled: true }): Promise<Tab[]>
    openWindow(url: string): Promise<unknown>
  }
  addEventListener<Name extends keyof WorkerEvents>(name: Name, listener: (event: WorkerEvents[Name]) => void): void
}

interface Payload {
  app_badge?: number | string
  notification: { title: string; body?: string; tag?: string; navigate?: string; silent?: boolean; data: About }
}

const isOfNode = (data: Partial<About> | null | undefined) => Boolean(data?.namespace && data.user)
const withoutHash = (url: string) => url.replace(/#.*/, '')

/** findTabs returns the pages of this origin, the one that last had the focus first. */
const findTabs = () => self.clients.matchAll({ type: 'window', includeUncontrolled: true })

async function notifyTabs(madang: 'shown' | 'resubscribe'): Promise<void> {
  for (const tab of await findTabs()) tab.postMessage({ madang })
}

function readPayload({ data }: WorkerEvents['push']): Payload | undefined {
  try {
    const payload = data?.json() as Partial<Payload> | undefined
    return isOfNode(payload?.notification?.data) ? payload as Payload : undefined
  } catch {
    return undefined // another sender's push need not be JSON
  }
}

/** show replaces the room's notification. A new leader may repeat a push, and neither that nor an edit makes a sound. */
async function show({ app_badge, notification: { title, body = '', tag = '', navigate, silent, data } }: Payload): Promise<void> {
  await lockNotifications(async () => {
    const [old] = tag ? await self.registration.getNotifications({ tag }) : []
    const isRepeat = data.seq !== undefined && (old?.data as About | undefined)?.seq === data.seq
    const options = { ...self.madangNotification, body, tag, renotify: tag !== '' && !isRepeat, ...silent && { silent }, data: { ...data, link: navigate } }
    await self.registration.showNotification(title, options)
  })
  if (app_badge !== undefined) await self.navigator.setAppBadge?.(Number(app_badge)).catch(() => {}) // only an installed page has one
  await notifyTabs('shown')
}

/** open prefers a tab whose address differs only after the #. The library there changes the rest, so the page does not reload. */
async function open(link: string): Promise<void> {
  const tab = (await findTabs()).find(({ url }) => withoutHash(url) === withoutHash(link))
  if (!tab) {
    await self.clients.openWindow(link)
    return
  }
  if (new URL(link).hash) tab.postMessage({ madang: 'open', link })
  await tab.focus()
}

self.addEventListener('push', event => {
  const payload = readPayload(event)
  if (payload) event.waitUntil(show(payload))
})

self.addEventListener('notificationclick', event => {
  const data = event.notification.data as (About & { link?: string }) | null
  if (!isOfNode(data)) return
  event.notification.close()
  event.waitUntil(open(data?.link ?? self.registration.scope))
})

// A worker has no login. An open tab sets the new token now, and otherwise the next start does.
self.addEventListener('pushsubscriptionchange', event => {
  event.waitUntil(notifyTabs('resubscribe'))
})
