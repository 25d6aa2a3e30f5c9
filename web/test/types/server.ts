// The types of @madang/chat/server.
import { createService, readWebhook } from '@madang/chat/server'

const service = createService({ url: 'http://127.0.0.1:8080', key: 'key' })
export const head: number = (await service.call('history', { room: 'club', consistency: 'strong' })).head
export const seq: number = (await service.as('ann').send('club', { data: { text: 'hello' }, cid: 'c-1' })).seq
await service.call('devices.listOf', { user: 'ann' })

// @ts-expect-error a call that only MQTT has
await service.call('replay', { room: 'club', last: 1 })
// @ts-expect-error missing params
await service.call('room.get')
// @ts-expect-error a misspelt field
await service.send('club', { data: 1, cdi: 'c-1' })

const event = readWebhook('secret', '', new Headers())
export const about: string | undefined = event.type === 'message.offline' ? event.data.message.from.user : undefined
// @ts-expect-error a field of another event
if (event.type === 'user.online') event.data.room
