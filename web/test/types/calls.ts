// Typed calls. library-calls.test.mjs compiles this file against the packed library.
import { connect, type CallParams, type CallResult, type Chat, type TypedChat } from '@madang/chat'

type IsSame<A, B> = (<T>() => T extends A ? 1 : 2) extends (<T>() => T extends B ? 1 : 2) ? true : false
const expectType = <Want>() => <Got>(_: Got, ...same: IsSame<Got, Want> extends true ? [] : [never]) => same

const chat: TypedChat = connect()
export const untyped: Chat = chat

const { user } = await chat.call('whoami')
expectType<string>()(user)
const page = await chat.call('history', { room: 'club', view: 'log', before: undefined })
expectType<CallResult<'history'>>()(page)
expectType<number | undefined>()(page.next)
expectType<any>()(page.messages[0]!.data)
const params: CallParams<'mod.mute'> = { room: 'club', user: 'bob', seconds: 60 }
const muted = await chat.call('mod.mute', params)
expectType<boolean>()(muted.changed)
const profiles = await chat.call('profiles', { users: ['ann'] as readonly string[] })
expectType<CallResult<'profiles'>>()(profiles)
await chat.call('state.set', { room: 'club', key: 'score', data: 7 })

// These calls, and the param read, exist only over MQTT.
const found = await chat.call('room.search', { q: 'club' })
expectType<string>()(found.rooms[0]!.room)
const replayed = await chat.call('replay', { room: 'club', last: 10 })
expectType<number>()(replayed.head)
await chat.call('inbox', { read: 3 })

expectType<any>()(await chat.call('a.call.of.a.newer.node', { anything: true }))

// @ts-expect-error a value that the call does not know
await chat.call('history', { room: 'club', view: 'all' })
// @ts-expect-error no params
await chat.call('history')
// @ts-expect-error a misspelt param
await chat.call('history', { room: 'club', limt: 10 })
// @ts-expect-error a param of the wrong type
await chat.call('history', { room: 'club', limit: '10' })
// @ts-expect-error a missing param
await chat.call('mod.mute', { room: 'club' })
// @ts-expect-error a param that only HTTP has
await chat.call('history', { room: 'club', consistency: 'strong' })
// @ts-expect-error a field that the result does not have
page.entries
