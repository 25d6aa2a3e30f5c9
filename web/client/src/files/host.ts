import type { Hub } from '../hub.js'
import type { Node } from '../request.js'
import type { Store } from '../store.js'
import type { Options } from '../types/index.js'

/** Host is what uploads and links need of their chat. */
export interface Host extends Hub {
  readonly options: Pick<Options, 'vault' | 'storage'>
  readonly namespace: string
  readonly lineage: string | undefined
  store(use: 'out'): Store
}

/** addressOf returns the absolute address of a path on the node. */
export function addressOf({ url }: Node, path: string): string {
  return url.replace(/\/$/, '') + path
}

export function roomPath(room: string, below: string): string {
  return `/api/v1/rooms/${encodeURIComponent(room)}/${below}`
}

export type Params = Record<string, string | number | boolean>

export function queryOf(params: Params): string {
  return new URLSearchParams(Object.entries(params).map(([key, value]) => [key, String(value)])).toString()
}
