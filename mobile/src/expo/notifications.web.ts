// The web build has no push of a phone. A page uses chat.push.enable instead.

import type { expoNotifications as native } from './notifications'

export const expoNotifications: typeof native = () => ({ enablePush: () => Promise.resolve(false) })
