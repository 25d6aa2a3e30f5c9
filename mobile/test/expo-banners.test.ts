// Pushes in the foreground. The mock follows the native code of expo-notifications 57, whose classes the comments name.

import type { NotificationBehavior, NotificationHandler } from 'expo-notifications'
import { filterBanners } from '../src/expo/banners'
import { payloadOf } from '../src/expo/notifications-payload'

interface Request {
  identifier: string
  content: {
    title?: string | undefined
    body?: string | undefined
    data: Record<string, unknown> | null
    sound?: boolean
  }
  trigger: { remoteMessage?: { notification: object | null }; payload?: object; channelId?: string }
}

class System {
  isAndroid = true
  handler: NotificationHandler | null = null
  readonly listeners = new Set<(notification: { request: Request }) => void>()
  readonly tray = new Map<string, Request>()
  readonly banners: unknown[] = []
  readonly sounds: unknown[] = []

  /** NotificationsEmitter gets each notification. NotificationsHandler returns early for a push with only data. */
  async receive(request: Request) {
    for (const listener of this.listeners) listener({ request })
    if (request.trigger.remoteMessage?.notification === null) return
    const behavior = await this.handler?.handleNotification({ request } as never)
    if (behavior) this.present(request, behavior)
  }

  /** ExpoPresentationDelegate replaces by identifier. ExpoNotificationBuilder silences a banner only with its sound. */
  present(request: Request, { shouldShowBanner, shouldShowList, shouldPlaySound }: NotificationBehavior) {
    const isListed = shouldShowList || (this.isAndroid && shouldShowBanner)
    const isLoud = shouldPlaySound && request.content.sound !== false
    if (isListed) this.tray.set(request.identifier, request)
    if (this.isAndroid ? isListed && isLoud : shouldShowBanner) this.banners.push(request.content.body)
    if (isLoud) this.sounds.push(request.content.body)
  }
}

let mockSystem: System
jest.mock('expo-notifications', () => ({
  setNotificationHandler: (handler: NotificationHandler | null) => (mockSystem.handler = handler),
  addNotificationReceivedListener(listener: () => void) {
    mockSystem.listeners.add(listener)
    return { remove: () => mockSystem.listeners.delete(listener) }
  },
  // ExpoSchedulingDelegate receives a notification at once if its trigger has only a channel.
  scheduleNotificationAsync: (request: Request) => mockSystem.receive(request),
  getPresentedNotificationsAsync: () => Promise.resolve([...mockSystem.tray.values()].map(request => ({ request }))),
  dismissNotificationAsync: (identifier: string) => Promise.resolve(mockSystem.tray.delete(identifier)),
}))

type Form = 'FCM with display: app' | 'FCM with display: system' | 'APNs'

/** requestOf returns a push of the node as NotificationSerializer passes it on. A clear never has a notification. */
function requestOf(form: Form, identifier: string, payload: object, body?: string): Request {
  const text = { title: body && 'Title', body }
  if (form === 'APNs')
    return { identifier, content: { ...text, data: null }, trigger: { payload: { madang: payload } } }
  const notification = body && form === 'FCM with display: system' ? text : null
  const data = { madang: JSON.stringify(payload) }
  return { identifier, content: { ...text, data }, trigger: { remoteMessage: { notification } } }
}

const settle = () => new Promise(resolve => setImmediate(resolve))
const texts = () => [...mockSystem.tray.values()].map(({ content }) => content.body)

let stop: () => void
beforeEach(() => {
  mockSystem = new System()
  stop = filterBanners(({ user, room }) => user === 'bob' && room !== 'open')
})

describe.each<Form>(['FCM with display: app', 'FCM with display: system', 'APNs'])('%s', form => {
  async function push(payload: { type: string; room?: string; [field: string]: unknown }, body?: string) {
    mockSystem.isAndroid = form !== 'APNs'
    const tag = payload.type === 'message' ? payload.room : undefined
    await mockSystem.receive(requestOf(form, tag ?? body ?? 'id', { namespace: 'chat', user: 'bob', ...payload }, body))
    await settle()
  }

  test('a message has one banner and one sound, unless the filter hides it', async () => {
    await push({ type: 'message', room: 'club', seq: 1 }, 'first')
    await push({ type: 'message', room: 'club', seq: 2 }, 'second')
    await push({ type: 'message', room: 'open', seq: 1 }, 'in the open room')
    await push({ type: 'message', room: 'work', seq: 1, user: 'ann' }, 'for another user')
    expect([mockSystem.banners, mockSystem.sounds]).toEqual(Array(2).fill(['first', 'second']))
    expect(texts()).toEqual(['second'])
    expect([...mockSystem.tray.values()].map(payloadOf)).toEqual([
      { user: 'bob', room: 'club', seq: 2, isClear: false },
    ])
  })

  test('an edit replaces the text without a banner or a sound', async () => {
    await push({ type: 'message', room: 'club', seq: 1 }, 'at 7')
    await push({ type: 'message', room: 'club', seq: 1, edited: true }, 'at 8')
    expect([mockSystem.banners, mockSystem.sounds, texts()]).toEqual([['at 7'], ['at 7'], ['at 8']])
  })

  test('a clear with a tag removes only the notification with that tag', async () => {
    await push({ type: 'invitation', tag: 'inbox', seq: 2 }, 'invitation')
    await push({ type: 'message', tag: 'direct', seq: 2 }, 'hidden')
    await push({ type: 'custom' }, 'custom')
    await push({ type: 'clear', room: '~' })
    await push({ type: 'clear', room: '~', tag: 'inbox', seq: 2 })
    expect(texts()).toEqual(['hidden', 'custom'])
    await push({ type: 'clear', room: '~', tag: 'direct', seq: 2 })
    expect(texts()).toEqual(['custom'])
  })

  test('a clear removes the notifications up to its message, and none without a seq', async () => {
    await push({ type: 'message', room: 'club', seq: 4 }, 'club')
    await push({ type: 'message', room: 'work', seq: 2 }, 'work')
    await push({ type: 'custom' }, 'custom')
    await push({ type: 'invitation', room: 'club' }, 'invitation')
    const kept = [
      {},
      { seq: 0 },
      { room: '', seq: 9 },
      { room: 'club' },
      { room: 'club', seq: 0 },
      { room: 'club', seq: 3 },
    ]
    for (const fields of kept) await push({ type: 'clear', badge: 2, ...fields })
    await push({ type: 'clear', room: 'club', seq: 4, user: 'ann' })
    expect(texts()).toEqual(['club', 'work', 'custom', 'invitation'])
    await push({ type: 'clear', room: 'club', seq: 4 })
    expect([texts(), mockSystem.banners.length]).toEqual([['work', 'custom', 'invitation'], 4])
  })

  test.each([
    [{ type: 'custom' }, {}],
    [{ type: 'invitation', room: 'open' }, { list: 'chats' }],
    [{ type: 'contact_request', from: 'ann' }, { list: 'people' }],
    [{ type: 'of_a_later_node', room: 'open', seq: 7 }, {}],
    [{ type: 'constructor' }, {}],
  ])('%j is shown to its user, and names no room', async (payload, target) => {
    await push({ ...payload, user: 'ann' }, 'for another user')
    await push(payload, 'news')
    expect(mockSystem.banners).toEqual(['news'])
    expect([...mockSystem.tray.values()].map(payloadOf)).toEqual([{ user: 'bob', room: '', isClear: false, ...target }])
  })
})

test('Android shows a push with only data in the channel of messages, if it has a text and is a node’s', async () => {
  const push = (payload: object, body?: string) =>
    mockSystem.receive(requestOf('FCM with display: app', 'id', payload, body))
  await push({ type: 'of_a_later_node', user: 'bob' })
  await push({}, 'of another server')
  await push({ type: 'custom', user: 'bob' }, 'news')
  await settle()
  expect([mockSystem.banners, mockSystem.tray.get('id')?.trigger]).toEqual([['news'], { channelId: 'messages' }])
})

test('the app’s own notifications are shown, and the end of the filter removes its listeners', async () => {
  await mockSystem.receive({ identifier: 'alarm', content: { body: 'Wake up', data: {} }, trigger: {} })
  stop()
  expect([mockSystem.banners, mockSystem.handler, mockSystem.listeners.size]).toEqual([['Wake up'], null, 0])
})
