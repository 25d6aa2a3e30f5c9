// The calls for operators that the library's generated table lacks, with their routes and shapes. All of them are reads.
import { routes } from '../client/src/api/routes'
import type * as Generated from '../client/src/api/types'
import { requestOf as generatedRequestOf } from '../client/src/server/request'

type Figures<Name extends string> = Record<Name, number>

type Client = Record<'node' | 'user' | 'device' | 'addr' | 'listener' | 'protocol', string> &
  Figures<'connected_at' | 'received' | 'sent' | 'refused' | 'throttled' | 'queued' | 'lag'>

type UserEvent = { at: number; node: string; event: string } & Partial<Figures<'count' | 'last_at' | 'lag'>> &
  Partial<Record<'device' | 'addr' | 'room' | 'topic' | 'op' | 'code' | 'limit' | 'reason' | 'detail', string>>

interface Verdict { allowed: boolean; code?: string; detail?: string; until?: number }

interface OperatorCalls {
  clients: { params: { sort: string; q?: string; limit: number }; result: { clients: Client[]; silent: string[] } }
  'user.events': { params: { user: string; limit: number }; result: { events: UserEvent[]; silent: string[] } }
  'room.access': { params: { room: string; user: string }; result: { read: Verdict; write: Verdict; role?: string } }
  'rooms.list': { params: { all: true; q?: string; after?: string; limit: number }; result: Omit<Generated.RoomsPage, 'rooms'> & { rooms: (Generated.ListedRoom & { recent?: number })[] } }
}

export type Calls = Omit<Generated.HttpCalls, keyof OperatorCalls> & OperatorCalls

const paths: Partial<Record<keyof Calls, string>> = {
  clients: '/clients',
  'user.events': '/users/{user}/events',
  'room.access': '/rooms/{room}/access',
}

export function requestOf(name: keyof Calls, params: object): ReturnType<typeof generatedRequestOf> {
  const template = paths[name]
  if (!template || Object.hasOwn(routes, name)) return generatedRequestOf(name, params)
  const given = Object.entries(params).filter(([, value]) => value !== undefined)
  const query = new URLSearchParams(given.map(([param, value]) => [param, String(value)]))
  const path = template.replace(/\{(\w+)\}/, (_, param: string) => {
    const segment = encodeURIComponent(query.get(param) ?? '')
    query.delete(param)
    return segment
  })
  return { method: 'GET', target: query.size > 0 ? `${path}?${query.toString()}` : path, body: null }
}
