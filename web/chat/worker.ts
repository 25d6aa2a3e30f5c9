// The service worker of the chat page. It only shows pushes, so a new version can replace the old one at once.
import '@madang/chat/push-worker'

declare const self: { madangNotification: NotificationOptions; skipWaiting(): Promise<void> } & EventTarget

self.madangNotification = { icon: 'icon-192.png', badge: 'badge-96.png' }
self.addEventListener('install', () => { void self.skipWaiting() })
