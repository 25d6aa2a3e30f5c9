import { browser, randomID } from './globals.js'
import { Store } from './store.js'

// The first match counts: the user agent of Edge also names Chrome, and that of Chrome names Safari.
const programs = { Edge: /Edg(e|A|iOS)?\//, Firefox: /Firefox|FxiOS/, Chrome: /Chrome|CriOS/, Safari: /Safari/ }
const systems = { Android: /Android/, iOS: /iPhone|iPad/, Windows: /Windows/, macOS: /Macintosh/, ChromeOS: /CrOS/, Linux: /Linux/ }

/** defaultDevice returns the name of this browser in lists of devices. Without a storage, each call returns a new one. */
export function defaultDevice(storage: Storage | undefined): string {
  const store = new Store(storage, 'madang:')
  const stored = store.get('device')
  if (typeof stored === 'string' && /^[ -~]{1,128}$/.test(stored)) return stored
  const device = `${describeBrowser()} ${randomID().slice(0, 8)}`
  store.set('device', device)
  return device
}

function describeBrowser(): string {
  const agent = browser.navigator?.userAgent ?? ''
  const firstMatch = (patterns: Record<string, RegExp>) => Object.entries(patterns).find(([, pattern]) => pattern.test(agent))?.[0]
  const program = firstMatch(programs) ?? 'App'
  const system = firstMatch(systems)
  return system ? `${program} on ${system}` : program
}
