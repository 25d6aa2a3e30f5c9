// The entry @madang/react-native/expo.

import { setStringAsync } from 'expo-clipboard'
import { getRandomValues } from 'expo-crypto'
import { Platform } from 'react-native'
import type { Phone } from '../phone'
import { databases } from './databases'
import { lifecycle } from './lifecycle'
import { expoNotifications, type NotificationOptions } from './notifications'
import { cacheFolder } from './picture-cache'
import { expoPictures } from './pictures'
import { secrets } from './secrets'

export interface ExpoPhoneOptions extends Pick<Phone, 'url' | 'urls' | 'formerUrl' | 'login'> {
  /** Names the device in the user's list. Default: the model on Android, else "iPhone", "iPad" or "Browser". */
  model?: string
  push?: NotificationOptions
}

/** expoPhone returns the phone of an Expo app on Android, iOS or the web. Call it once, outside any component. */
export function expoPhone({ url, urls, formerUrl, login, model = systemModel(), push = {} }: ExpoPhoneOptions): Phone {
  if (typeof url !== 'string' || !/^https?:\/\/[^/\s]\S*$/.test(url)) {
    throw new Error(`url must be the http(s) address of the broker, such as "https://chat.example.com", but it is ${JSON.stringify(url)}.`)
  }
  // Hermes has no crypto, and the library needs it for the ids of messages.
  const globals = globalThis as { crypto?: { getRandomValues?: unknown } }
  globals.crypto ??= {}
  globals.crypto.getRandomValues ??= getRandomValues

  return {
    url: url.replace(/\/+$/, ''),
    ...urls && { urls },
    ...formerUrl && { formerUrl: formerUrl.replace(/\/+$/, '') },
    ...login && { login },
    model,
    databases,
    secrets,
    lifecycle,
    ...expoNotifications(push),
    pictures: expoPictures(),
    cacheFolder,
    async copy(text) {
      await setStringAsync(text)
    },
  }
}

function systemModel(): string {
  if (Platform.OS === 'android') return Platform.constants.Model
  if (Platform.OS === 'ios') return Platform.isPad ? 'iPad' : 'iPhone'
  return 'Browser'
}
