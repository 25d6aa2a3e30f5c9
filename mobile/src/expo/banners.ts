// Decides what a push shows while the app is in the foreground. In the background, the system or Expo shows each one.

import * as Expo from 'expo-notifications'
import type { PushTarget } from '../phone'
import { payloadOf, type Payload } from './notifications-payload'

export const channel = 'messages' // the node names it in each push

/** filterBanners takes the app's only handler of notifications. It shows those that come from no node. */
export function filterBanners(shows: (target: PushTarget) => boolean): () => void {
  /** admit obeys a clear, and reports whether a push is shown. */
  function admit(payload: Payload): boolean {
    if (!payload.isClear) return shows(payload)
    dismissCleared(payload).catch(() => {}) // the user can still dismiss them
    return false
  }

  Expo.setNotificationHandler({
    handleNotification({ request }) {
      const payload = payloadOf(request)
      const isShown = !payload || admit(payload)
      const isNew = isShown && !payload?.isEdit
      return Promise.resolve({
        shouldShowBanner: isNew,
        shouldShowList: isShown,
        shouldPlaySound: isNew,
        shouldSetBadge: !payload,
      })
    },
  })
  const subscription = Expo.addNotificationReceivedListener(({ request }) => {
    const payload = isDataOnly(request) && payloadOf(request)
    if (payload && admit(payload)) showLocally(request, payload).catch(() => {}) // the app shows the message itself
  })
  return () => {
    subscription.remove()
    Expo.setNotificationHandler(null)
  }
}

/** isDataOnly reports a push of FCM that Expo neither shows in the foreground nor passes to the handler. */
function isDataOnly({ trigger }: Expo.NotificationRequest): boolean {
  const message = (trigger as Partial<Expo.PushNotificationTrigger> | null)?.remoteMessage
  return !!message && !message.notification
}

/** showLocally repeats a push as a local notification. The identifier is the push's tag, so it replaces the last one. */
async function showLocally({ identifier, content }: Expo.NotificationRequest, { isEdit }: Payload): Promise<void> {
  const { title, body, badge, data } = content
  if (!title && !body) return
  await Expo.scheduleNotificationAsync({
    identifier,
    content: {
      title,
      body,
      data: { madang: data?.madang },
      sound: !isEdit,
      ...(typeof badge === 'number' && { badge }),
    },
    trigger: { channelId: channel },
  })
}

/** dismissCleared removes a room's notifications up to a message. A clear without one only corrects the badge. */
async function dismissCleared({ user, room, seq, tag }: Payload): Promise<void> {
  if (!room || !seq) return
  await dismiss(
    shown => shown.user === user && (tag ? shown.tag === tag : shown.room === room) && (shown.seq ?? 0) <= seq,
  )
}

export async function dismiss(isOver?: (target: Payload) => boolean): Promise<void> {
  if (!isOver) return Expo.dismissAllNotificationsAsync()
  for (const { request } of await Expo.getPresentedNotificationsAsync()) {
    const payload = payloadOf(request)
    if (payload && isOver(payload)) await Expo.dismissNotificationAsync(request.identifier)
  }
}
