// Values that outlive a reload. Where the browser refuses storage, as in some private windows, they last as long as the page.
const prefix = 'madang-chat:'
const fallback = new Map<string, string>()

// keep stores a value for all tabs, or deletes it.
export function keep(key: string, value: string | null): void { write('localStorage', key, value) }
export function kept(key: string): string | null { return read('localStorage', key) }

// keepInTab stores a value for this tab, so that two tabs can be two users.
export function keepInTab(key: string, value: string | null): void { write('sessionStorage', key, value) }
export function keptInTab(key: string): string | null { return read('sessionStorage', key) }

// forget deletes the values for all tabs whose keys begin with start, except those that begin with spared.
export function forget(start: string, spared?: string): void {
  const isMeant = (key: string, head: string) => key.startsWith(head + start) && !(spared && key.startsWith(head + spared))
  for (const key of fallback.keys()) if (isMeant(key, 'localStorage')) fallback.delete(key)
  try {
    for (const key of Object.keys(localStorage)) if (isMeant(key, prefix)) localStorage.removeItem(key)
  } catch {
    // A browser that refuses storage has stored nothing.
  }
}

type Area = 'localStorage' | 'sessionStorage'

function write(area: Area, key: string, value: string | null): void {
  fallback.delete(area + key)
  try {
    if (value === null) window[area].removeItem(prefix + key)
    else window[area].setItem(prefix + key, value)
  } catch {
    if (value !== null) fallback.set(area + key, value)
  }
}

function read(area: Area, key: string): string | null {
  const value = fallback.get(area + key)
  if (value !== undefined) return value
  try {
    return window[area].getItem(prefix + key)
  } catch {
    return null
  }
}
