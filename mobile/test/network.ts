// Real nodes for the tests that name test/environment.js, and a network that they can switch off.

import { preload } from './preload'

export interface Node {
  readonly url: string
  run(): Promise<void>
  kill(): Promise<void>
  stop(): Promise<void>
}

interface Outside {
  start: (options: { set?: string[]; dev?: boolean }) => Promise<Node>
  fetch: typeof fetch
  WebSocket: new (url: string, protocols: string[]) => WebSocket & { terminate(): void }
}

const { outside } = globalThis as unknown as { outside: Outside }
const sockets = new Set<InstanceType<Outside['WebSocket']>>()
let state: 'up' | 'down' | 'silent' = 'up'

export const startNode = outside.start

export const network = {
  get connections(): number { return sockets.size },
  /** A silent network never answers a request. */
  set(next: typeof state): void {
    state = next
    if (next !== 'up') for (const socket of sockets) socket.terminate()
  },
}

/** api makes a request that does not pass the phone's network. */
export async function api(node: Node, token: string, method: string, path: string, body?: object): Promise<Record<string, unknown>> {
  const answer = await outside.fetch(`${node.url}/api/v1/${path}`, {
    method,
    headers: { 'Content-Type': 'application/json', ...token && { Authorization: `Bearer ${token}` } },
    ...body && { body: JSON.stringify(body) },
  })
  return { status: answer.status, ...await answer.json() as object }
}

// MQTT.js then takes the path that it takes on a phone.
Object.assign(globalThis, {
  navigator: { product: 'ReactNative' },
  fetch(url: string, options: RequestInit) {
    if (state === 'silent') return new Promise(() => {})
    return state === 'up' ? outside.fetch(url, options) : Promise.reject(new TypeError('Network request failed'))
  },
  WebSocket: class extends outside.WebSocket {
    constructor(url: string, protocols: string[]) {
      super(url, protocols)
      sockets.add(this)
      this.addEventListener('close', () => sockets.delete(this))
      if (state !== 'up') queueMicrotask(() => { this.terminate() })
    }
  },
})

preload() // MQTT.js reads the globals above while it loads.
