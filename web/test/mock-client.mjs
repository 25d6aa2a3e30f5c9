// An MQTT client for the option mqtt of connect, behind which the test plays the node.
import { EventEmitter } from 'node:events'

export class MockClient extends EventEmitter {
  connected = true

  // calls has a function for each call that returns its result. The client refuses all other calls.
  constructor(user, rooms, calls) {
    super()
    this.calls = { home: () => ({ user: { user }, inbox: { seq: 0 }, rooms, unread: 0, more: false }), ...calls }
  }

  subscribe() {}

  unsubscribe() {}

  publish(topic, payload, _, done) {
    const [, method] = topic.split('/me/rpc/')
    Promise.resolve().then(() => {
      done()
      if (!method) return
      const { id, params } = JSON.parse(payload)
      const result = this.calls[method]?.(params)
      this.deliver('chat/me/reply', result ? { id, ok: true, result } : { id, error: { code: 'forbidden' } })
    })
  }

  deliver(topic, payload) {
    this.emit('message', topic, encode(payload))
  }
}

export const encode = (payload) => typeof payload === 'string' ? payload : JSON.stringify(payload)
export const rowOf = (room) => ({ room, kind: 'private', role: 'member', members: 3, head: 0, n: 0 })
export const emptyPage = { messages: [], head: 0, more: false }
