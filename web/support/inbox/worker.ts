// The service worker of the inbox is that of the chat page. Only the path of the icons differs.
import '../../chat/worker'

Object.assign(self, { madangNotification: { icon: '../../chat/icon-192.png', badge: '../../chat/badge-96.png' } })
