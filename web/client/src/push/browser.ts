// The browser's side of Web Push: what it supports, its service worker and its subscription.

import { inTime, longestWait } from '../deadline.js'
import { browser } from '../globals.js'
import { ChatError } from '../problem.js'
import type { PushOptions } from '../types/index.js'
import { lockNotifications } from './lock.js'

const remedies = {
  insecure: 'Push needs a page with https, or on localhost.',
  'needs-install': 'On an iPhone or iPad, add the page to the home screen and open it from there.',
  unsupported: 'This program has no Web Push. A native app sets its token with chat.push.setToken.',
  denied: 'Notifications are not allowed. Allow them for this site in the browser’s settings.',
}

export type Obstacle = keyof typeof remedies

/** findObstacle returns why this browser cannot subscribe, if there is a reason. */
export function findObstacle(): Obstacle | undefined {
  if (browser.window?.isSecureContext === false) return 'insecure'
  if (!hasWebPush()) return isAppleTab() ? 'needs-install' : 'unsupported'
  return Notification.permission === 'denied' ? 'denied' : undefined
}

export function errorOf(obstacle: Obstacle): ChatError {
  return new ChatError(obstacle === 'denied' ? 'forbidden' : 'unsupported', remedies[obstacle])
}

export function hasWebPush(): boolean {
  return 'PushManager' in globalThis && 'Notification' in globalThis && browser.navigator?.serviceWorker !== undefined
}

/** isAppleTab reports whether the page runs on an iPhone or iPad, outside the home screen. An iPad says that it is a Mac. */
function isAppleTab(): boolean {
  const { userAgent = '', maxTouchPoints = 0, standalone }: Partial<Navigator> & { standalone?: boolean } = browser.navigator ?? {}
  return !standalone && (/iPhone|iPad/.test(userAgent) || (userAgent.includes('Macintosh') && maxTouchPoints > 1))
}

/** changeSubscription runs one change at a time in all tabs, and explains a refusal of the browser. */
export async function changeSubscription<T>(change: () => Promise<T>): Promise<T> {
  try {
    const signal = AbortSignal.timeout(longestWait) // A suspended tab can keep the lock.
    return await navigator.locks.request('madang-push', { signal }, () => inTime('The browser’s push service', change()))
  } catch (error) {
    if (error instanceof ChatError) throw error
    throw new ChatError('refused', `The browser cannot subscribe to its push service: ${(error as Error).message}`)
  }
}

/** startWorker registers a service worker, or finds that of the page. It returns when the worker can subscribe. */
export async function startWorker(address: PushOptions['worker']): Promise<ServiceWorkerRegistration> {
  const workers = navigator.serviceWorker
  const registration = await (address ? workers.register(address as string) : workers.getRegistration())
  if (!registration) throw new ChatError('unsupported', 'The page has no service worker. Pass its address as the option worker.')
  while (!registration.active) {
    const starting = registration.installing ?? registration.waiting
    if (!starting) throw new ChatError('unsupported', 'The service worker has failed to install. See the browser’s console.')
    await new Promise(changed => { starting.addEventListener('statechange', changed, { once: true }) })
  }
  return registration
}

/** findWorker returns the registration with exactly this scope. The browser would also return one of a wider scope. */
export async function findWorker(scope: string): Promise<ServiceWorkerRegistration | undefined> {
  const registration = await navigator.serviceWorker.getRegistration(scope)
  return registration?.scope === scope ? registration : undefined
}

/** subscribe returns the worker's subscription for a VAPID key. It replaces one that was made for another key. */
export async function subscribe({ pushManager }: ServiceWorkerRegistration, vapidKey: string): Promise<PushSubscription> {
  const key = Uint8Array.from(atob(vapidKey.replaceAll('-', '+').replaceAll('_', '/')), letter => letter.charCodeAt(0))
  const old = await pushManager.getSubscription()
  const oldKey = old?.options.applicationServerKey
  if (oldKey && new Uint8Array(oldKey).join() === key.join()) return old
  await old?.unsubscribe()
  return pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key })
}

/** unsubscribe ends the worker's subscription, and removes what it has shown of the user's messages. */
export async function unsubscribe(scope: string): Promise<void> {
  const registration = await findWorker(scope)
  if (!registration) return
  const subscription = await registration.pushManager.getSubscription()
  await Promise.all([subscription?.unsubscribe(), closeNotifications(scope, () => true)])
  clearBadge()
}

/** closeNotifications closes those of a node's notifications for which isOver returns true. The app's own ones stay. */
export async function closeNotifications(scope: string, isOver: (about: About) => boolean): Promise<void> {
  const registration = await findWorker(scope)
  if (!registration) return
  for (const notification of await lockNotifications(() => registration.getNotifications())) {
    const about = notification.data as Partial<About> | null
    if (about?.namespace && about.user && isOver(about as About)) notification.close()
  }
}

export function clearBadge(): void {
  browser.navigator?.clearAppBadge?.().catch(() => {}) // only an installed page has a badge
}

/** About is the data of a node's notification. That of a test has no room. */
export interface About {
  namespace: string
  user: string
  room?: string
  seq?: number
}
