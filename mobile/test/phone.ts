// A Phone for tests, with a real SQLite in memory. Its data outlives a <Madang>, so a second render is a restart of the app.

import loadSQLite, { type Engine } from 'sql.js/dist/sql-wasm-inline.js'
import { databaseOn } from '../src/expo/database'
import { runIn } from '../src/expo/memory'
import type { Notifications, Phone, PushTarget, PushToken } from '../src/phone'

export interface MockPhone extends Phone {
  /** The SQLite files, by name. */
  readonly files: Map<string, Engine>
  readonly keyStore: Map<string, string>
  readonly system: { clipboard: string; badge: number; shown: PushTarget[]; allowsPush: boolean }
  setForeground(isInForeground: boolean): void
  changeNetwork(): void
  changePushToken(token: PushToken): void
  tap(target: PushTarget): void
  showsBanner(target: PushTarget): boolean
}

function listeners<Listener extends (value: never) => unknown>() {
  const all = new Set<Listener>()
  const add = (listener: Listener) => {
    all.add(listener)
    return () => { all.delete(listener) }
  }
  return { all, add }
}

/** mockPhone returns a phone in the foreground, whose user has not yet allowed push. parts replaces its parts. */
export function mockPhone(parts: Partial<Phone> = {}): MockPhone {
  const files = new Map<string, Engine>()
  const keyStore = new Map<string, string>()
  const system: MockPhone['system'] = { clipboard: '', badge: 0, shown: [], allowsPush: true }
  const foreground = listeners<(isInForeground: boolean) => void>()
  const network = listeners<() => void>()
  const tokens = listeners<(token: PushToken) => void>()
  const taps = listeners<(target: PushTarget) => void>()
  const filters = listeners<(target: PushTarget) => boolean>()
  let isInForeground = true
  let isPermitted = false
  let token: PushToken = { provider: 'fcm', token: 'token-of-the-mock' }
  const later = <T>(work: () => T) => Promise.resolve().then(work)

  const notifications: Notifications = {
    token: () => later(() => isPermitted ? token : null),
    onToken: tokens.add,
    onTap: taps.add,
    filterBanners: filters.add,
    dismiss: isOver => later(() => { system.shown = system.shown.filter(target => isOver && !isOver(target)) }),
    setBadge: count => later(() => { system.badge = count }),
  }
  return {
    url: 'http://127.0.0.1:1',
    model: 'Mock',
    databases: {
      async open(name) {
        const { Database } = await loadSQLite()
        const engine = files.get(name) ?? new Database()
        files.set(name, engine)
        return databaseOn({ run: (sql, params) => runIn(engine, sql, params), breathe: () => Promise.resolve(), close: () => Promise.resolve() })
      },
      remove: name => later(() => { files.delete(name) }),
    },
    secrets: {
      get: key => later(() => keyStore.get(key) ?? null),
      set: (key, value) => later(() => { keyStore.set(key, value) }),
      remove: key => later(() => { keyStore.delete(key) }),
    },
    lifecycle: { isInForeground: () => isInForeground, onForeground: foreground.add, onNetwork: network.add },
    notifications,
    enablePush: () => later(() => isPermitted = system.allowsPush),
    copy: text => later(() => { system.clipboard = text }),
    ...parts,
    files,
    keyStore,
    system,
    setForeground(next) {
      isInForeground = next
      for (const listener of foreground.all) listener(next)
    },
    changeNetwork() {
      for (const listener of network.all) listener()
    },
    changePushToken(next) {
      token = next
      for (const listener of tokens.all) listener(next)
    },
    tap(target) {
      for (const listener of taps.all) listener(target)
    },
    showsBanner: target => [...filters.all].every(shows => shows(target)),
  }
}
