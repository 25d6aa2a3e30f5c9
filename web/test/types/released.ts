// Programs for call<T = any>(method: string, params?: object): Promise<T>, as 0.2.0 has released it. They must compile.
import { connect, type Chat } from '@madang/chat'

const chat = connect()
interface Mine { mine: string }
interface Paging { room: string; limit?: number }

export const results: string[] = [
  (await chat.call<Mine>('whoami')).mine,
  (await chat.call<Mine>('history', { anything: true })).mine,
  (await chat.call<any>('history', { anything: true })).mine,
  (await chat.call<any>('history')).mine,
  await chat.call<string>('whoami'),
  (await chat.call('a.call.of.a.newer.node', { anything: true })).mine,
  ((await chat.call('whoami')) as Mine).mine,
  (await chat.call('rooms.list')).rooms[0].last.text,
]
export const annotated: Mine = await chat.call('whoami')
export const returned = (): Promise<Mine> => chat.call('room.get', { room: 'club' })

export async function loose(method: string, object: object, record: Record<string, unknown>, paging: Paging, room?: string) {
  const widened = { room: 'club', view: 'log' }
  await chat.call(method, { anything: true })
  await chat.call('history', object)
  await chat.call('history', record)
  await chat.call('history', paging)
  await chat.call('history', widened)
  await chat.call('history', { room, before: null })
  await chat.call('history', { room: 'club', ...record })
  await chat.call('whoami', {})
  await chat.call(room ? 'mod.mute' : 'mod.unmute', { room, user: 'bob' })
}

export const anyName = <Name extends string>(name: Name, params: object) => chat.call(name, params)
export const someNames = <Name extends 'history' | 'members'>(name: Name, params: object) => chat.call(name, params)
export const anyParams = <Params extends object>(params: Params) => chat.call('history', params)
export const wrapped = <T>(method: string, params?: object): Promise<T> => chat.call<T>(method, params)
export const passed: <T = any>(method: string, params?: object) => Promise<T> = chat.call
export const mock: Chat['call'] = <T>(_method: string, _params?: object) => Promise.resolve({} as T)
