import { isRunningInExpoGo } from 'expo'
import { getIosPushNotificationServiceEnvironmentAsync as environment } from 'expo-application'
import * as Native from 'expo-notifications'
import { Platform } from 'react-native'
import { expoNotifications, type NotificationOptions } from '../src/expo/notifications'
import { payloadOf } from '../src/expo/notifications-payload'
import type { Notifications } from '../src/phone'

jest.mock('expo', () => ({ isRunningInExpoGo: jest.fn() }))
jest.mock('expo-application', () => ({ getIosPushNotificationServiceEnvironmentAsync: jest.fn() }))
jest.mock('expo-notifications', () => ({
  DEFAULT_ACTION_IDENTIFIER: 'default',
  AndroidImportance: { HIGH: 6 },
  IosAuthorizationStatus: { PROVISIONAL: 3 },
  ...Object.fromEntries([
    'addNotificationResponseReceivedListener', 'addPushTokenListener', 'clearLastNotificationResponse', 'dismissAllNotificationsAsync',
    'dismissNotificationAsync', 'getDevicePushTokenAsync', 'getLastNotificationResponse', 'getPermissionsAsync',
    'getPresentedNotificationsAsync', 'requestPermissionsAsync', 'setBadgeCountAsync', 'setNotificationChannelAsync',
  ].map(name => [name, jest.fn()])),
}))

const Expo = Native as unknown as Record<keyof typeof Native, jest.Mock<unknown, any[]>>
const remove = jest.fn()
const settle = () => new Promise(resolve => { setImmediate(resolve) })
const open = (options?: NotificationOptions) => expoNotifications(options).notifications as Notifications
const lastArgument = (mock: jest.Mock<unknown, any[]>): unknown => mock.mock.lastCall?.[0]

function pushed(room: string, seq: number) {
  const madang = JSON.stringify({ type: 'message', user: 'bob', room, seq })
  return { request: { identifier: `${room} ${seq}`, trigger: { type: 'push' }, content: { data: { madang } } } }
}
const local = { request: { identifier: 'alarm', trigger: null, content: { data: {} } } }

beforeEach(() => {
  jest.resetAllMocks()
  Object.assign(Platform, { OS: 'android' })
  Expo.getPermissionsAsync.mockReturnValue(Promise.resolve({ granted: true }))
  Expo.getDevicePushTokenAsync.mockReturnValue({ data: 'abcd' })
  Expo.addPushTokenListener.mockReturnValue({ remove })
  Expo.addNotificationResponseReceivedListener.mockReturnValue({ remove })
  Expo.getPresentedNotificationsAsync.mockReturnValue([pushed('club', 4), pushed('club', 9), pushed('work', 2), local])
})

test('the channel exists before Android asks for the permission', async () => {
  Expo.requestPermissionsAsync.mockImplementation(() => ({ granted: Expo.setNotificationChannelAsync.mock.calls.length > 0 }))
  expect(await expoNotifications({ channelName: '메시지' }).enablePush()).toBe(true)
  expect(Expo.setNotificationChannelAsync).toHaveBeenCalledWith('messages', { name: '메시지', importance: 6 })
  Expo.requestPermissionsAsync.mockReturnValue({ granted: false })
  expect(await expoNotifications().enablePush()).toBe(false)
})

test('Expo Go has no push', async () => {
  jest.mocked(isRunningInExpoGo).mockReturnValue(true)
  const phone = expoNotifications()
  expect([phone.notifications, await phone.enablePush()]).toEqual([undefined, false])
})

test.each([
  ['android', null, {}, { provider: 'fcm', service: 'fcm' }],
  ['ios', 'development', {}, { provider: 'apns-dev', service: 'apns-sandbox' }],
  ['ios', 'production', {}, { provider: 'apns', service: 'apns' }],
  ['ios', null, {}, { provider: 'apns', service: 'apns' }],
  ['ios', 'development', { provider: 'mine' }, { provider: 'mine' }],
] as const)('a token of %s, signed for %s, with the options %j', async (OS, signed, options, wanted) => {
  Object.assign(Platform, { OS })
  jest.mocked(environment).mockResolvedValue(signed)
  expect(await open(options).token()).toEqual({ ...wanted, token: 'abcd' })
})

test('no token leaves the phone without the permission', async () => {
  const listener = jest.fn()
  open().onToken(listener)
  const changeToken = lastArgument(Expo.addPushTokenListener) as (token: object) => void
  changeToken({ data: 'allowed' })
  Expo.getPermissionsAsync.mockReturnValue(Promise.resolve({ granted: false }))
  changeToken({ data: 'refused' })
  await settle()
  expect(listener.mock.calls).toEqual([[{ provider: 'fcm', service: 'fcm', token: 'allowed' }]])
  expect(await open().token()).toBeNull()
})

test('the tap that has started the app is passed on once, and later taps too', () => {
  Expo.getLastNotificationResponse.mockReturnValue({ actionIdentifier: 'default', notification: pushed('club', 4) })
  Expo.clearLastNotificationResponse.mockImplementation(() => Expo.getLastNotificationResponse.mockReturnValue(null))
  const rooms: string[] = []
  open().onTap(({ room }) => rooms.push(room))()
  expect(remove).toHaveBeenCalledTimes(1)
  open().onTap(({ room }) => rooms.push(room))
  const respond = lastArgument(Expo.addNotificationResponseReceivedListener) as (response: object) => void
  respond({ actionIdentifier: 'default', notification: local })
  respond({ actionIdentifier: 'swiped', notification: pushed('other', 1) })
  respond({ actionIdentifier: 'default', notification: pushed('work', 2) })
  expect(rooms).toEqual(['club', 'work'])
})

test('dismiss and the badge 0 leave the app’s other notifications', async () => {
  await open().dismiss(() => true)
  expect(Expo.dismissNotificationAsync.mock.calls.flat()).toEqual(['club 4', 'club 9', 'work 2'])
  await open().setBadge(3)
  await open().setBadge(0)
  expect(Expo.setBadgeCountAsync.mock.calls.flat()).toEqual([3])
  Expo.getPresentedNotificationsAsync.mockReturnValue([])
  await open().setBadge(0)
  expect(Expo.setBadgeCountAsync).toHaveBeenLastCalledWith(0)
})

test.each([undefined, null, 7, '{', 'null', '[]', { user: 7 }])('the payload %j is not a node’s', madang => {
  expect(payloadOf({ content: { data: { madang } }, trigger: null })).toBeUndefined()
  expect(payloadOf({ content: { data: null }, trigger: { payload: { madang } } })).toBeUndefined()
})
