// Payloads of the broker, as far as the library reads them. docs/mqtt.md and docs/reference.md describe them; incoming.ts checks them.

import type { Notice } from './types.js'

export interface From { user: string; name?: string; avatar?: string }

/** Entry is one entry of a room's log. Pages of history also have the last four fields. */
export interface Entry {
  room: string; seq: number; n: number; ts: number; type: string; from: From; data: unknown
  cid?: string; target?: number; reply_to?: number; thread?: number; mentions?: string[]
  ttl?: number; collapse_key?: string; deleted?: true
  edited?: object; reactions?: Record<string, number>; mine?: string[]; replies?: number
}
export interface Page { messages: Entry[]; head: number; more: boolean }
export interface Synced {
  rooms: { room: string; from: number; to: number; gap: boolean; live: boolean; messages: Entry[]; error?: Failure }[]
}

export interface Listed {
  room: string; kind: 'public' | 'private' | 'direct'; name: string; role?: string; members: number
  head: number; n: number; read?: number; unread?: number; peer?: From
  last?: Head
}
export interface Removed { room: string; removed: true }
export interface Head { seq: number; n?: number; ts: number; from?: From; text?: string }
export interface Home {
  user: { user: string; name?: string; attributes: Record<string, unknown> }
  inbox: { seq: number }; rooms: Listed[]; unread: number; more: boolean; next?: string
}
export interface Meta { kind: Listed['kind']; name: string; frozen: boolean; slow_mode: number; pinned: number[] | null }
export interface Mark { room: string; seq: number; delivered: number; unread: number }
export interface Receipt extends From { seq: number; delivered: number }
export interface Member extends From { read?: number; delivered?: number }
export type PresenceEvent = { mode: 'full'; v: number; online: From[] } | { mode: 'count' } | { mode?: undefined; v: number; event: string } & From
export interface StateValue { key: string; ver: number; ts: number; from: From; data?: unknown; deleted?: true }

export interface Failure { code: string; title: string; detail?: string; status: number; retry_after?: number }
export interface Reply { id: number; ok: boolean; result?: unknown; error: Failure }
export interface Ack { cid?: string; room: string; seq: number; ts: number }
export interface Refused extends Failure { op: string; topic?: string; cid?: string }
export interface Notified { seq: number; type: Notice['type']; ts: number; data: { room?: string; by?: From } }
export interface Tally { reactions?: Record<number, Record<string, number>> }
export interface Gap { room: string; gap: boolean }
