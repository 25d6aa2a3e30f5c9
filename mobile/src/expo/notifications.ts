// Push with expo-notifications. The tokens are those of FCM and APNs, so no service of Expo is involved.

import { isRunningInExpoGo } from 'expo'
import { getIosPushNotificationServiceEnvironmentAsync } from 'expo-application'
import * as Expo from 'expo-notifications'
import { Platform } from 'react-native'
import type { Notifications, Phone, PushTarget, PushToken } from '../phone'
import { channel, dismiss, filterBanners } from './banners'
import { payloadOf } from './notifications-payload'

export interface NotificationOptions {
  /** The name of this build's provider in push.providers. Default: the node's provider for the phone's service. */
  provider?: string | undefined
  /** The name of the channel in Android's settings. Default: "Messages". */
  channelName?: string | undefined
}

export function expoNotifications(options: NotificationOptions = {}): Pick<Phone, 'notifications' | 'enablePush'> {
  if (isRunningInExpoGo()) return { enablePush: () => Promise.resolve(false) } // its tokens belong to Expo's own app

  async function createChannel(): Promise<void> {
    if (Platform.OS !== 'android') return
    await Expo.setNotificationChannelAsync(channel, { name: options.channelName ?? 'Messages', importance: Expo.AndroidImportance.HIGH })
  }

  async function describe({ data }: Expo.DevicePushToken): Promise<PushToken> {
    const token = data as string
    if (options.provider) return { provider: options.provider, token }
    if (Platform.OS === 'android') return { provider: 'fcm', service: 'fcm', token }
    const isSandbox = await getIosPushNotificationServiceEnvironmentAsync() === 'development'
    return isSandbox ? { provider: 'apns-dev', service: 'apns-sandbox', token } : { provider: 'apns', service: 'apns', token }
  }

  const notifications: Notifications = {
    async token() {
      if (!isAllowed(await Expo.getPermissionsAsync())) return null
      await createChannel() // before Android 13, an app has the permission without enablePush
      return describe(await Expo.getDevicePushTokenAsync())
    },
    onToken(listener) {
      const subscription = Expo.addPushTokenListener(token => {
        Expo.getPermissionsAsync().then(async permission => {
          if (isAllowed(permission)) listener(await describe(token))
        }).catch(() => {}) // the next connect reads the token again
      })
      return () => { subscription.remove() }
    },
    onTap,
    filterBanners,
    dismiss,
    setBadge,
  }

  return {
    notifications,
    async enablePush() {
      await createChannel() // Android 13 asks only for an app that has a channel
      return isAllowed(await Expo.requestPermissionsAsync())
    },
  }
}

function isAllowed({ granted, ios }: Expo.NotificationPermissionsStatus): boolean {
  return granted || ios?.status === Expo.IosAuthorizationStatus.PROVISIONAL
}

function onTap(listener: (target: PushTarget) => void): () => void {
  const take = (response: Expo.NotificationResponse | null) => {
    const payload = response?.actionIdentifier === Expo.DEFAULT_ACTION_IDENTIFIER && payloadOf(response.notification.request)
    if (!payload) return
    Expo.clearLastNotificationResponse() // otherwise the next login would open the room again
    listener(payload)
  }
  const subscription = Expo.addNotificationResponseReceivedListener(take)
  take(Expo.getLastNotificationResponse())
  return () => { subscription.remove() }
}

/** On Android, expo-notifications removes all notifications of the app for the badge 0. So that badge waits until none is left. */
async function setBadge(count: number): Promise<void> {
  if (count === 0 && Platform.OS === 'android' && (await Expo.getPresentedNotificationsAsync()).length > 0) return
  await Expo.setBadgeCountAsync(count)
}
