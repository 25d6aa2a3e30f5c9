// What the service workers of the chat page and the inbox share. A new version of a worker replaces the old one at once.
import '@madang/chat/push-worker'

declare const self: { madangNotification: NotificationOptions; skipWaiting(): Promise<void> } & EventTarget

// showPushes takes the path from the worker to the chat page, which has the icons.
export function showPushes(icons: string): void {
  self.madangNotification = { icon: `${icons}icon-192.png`, badge: `${icons}badge-96.png` }
  self.addEventListener('install', () => {
    void self.skipWaiting()
  })
}
