// Loads code at its first use. Firefox, and Chromium until 2026, never repeat the import of an address that has failed.

import { inTime, onNetworkReturn } from '../deadline.js'
import { browser } from '../globals.js'
import { Alarm } from '../time.js'
import { importAddress } from './import-address.js'

const firstPause = 1000 // ms
const longestPause = 15_000 // ms

// Only the browser's error has the address that an app's bundler has given to a part.
const failedImport = /^TypeError: [\w ]+ dynamically imported module: (https?:\S+)$/

const repeats = new Map<string, Promise<object>>() // The key is the address that has failed.
let repeatCount = 0

/**
 * loadPart runs a dynamic import, and can be called again after a failure. name is any export of the module. It
 * identifies the module, which a bundler may have put into one file with others.
 */
export function loadPart<Module extends object>(load: () => Promise<Module>, name?: keyof Module): Promise<Module> {
  if (!browser.document) return load()
  const repeat = async (error: unknown) => {
    const address = failedImport.exec(String(error))?.[1]
    if (!address) throw error
    const file = await importAgain(address)
    const modules: unknown[] = [file, ...(Object.values(file) as unknown[])]
    const found = modules.find(module => !name || name in (Object(module) as object))
    if (!found) throw error
    return found as Module
  }
  return inTime('The server of the code', load().catch(repeat))
}

/** importAgain imports a file under a new address. All callers get the same instance. */
function importAgain(address: string): Promise<object> {
  const separator = address.includes('?') ? '&' : '?'
  const file = repeats.get(address) ?? importAddress(`${address}${separator}attempt=${++repeatCount}`)
  repeats.set(address, file)
  file.catch(() => repeats.delete(address))
  return file
}

/**
 * keepTrying repeats load with growing pauses, and at once when the network returns. It ends at the first success, or
 * when its result is called.
 */
export function keepTrying<T>(
  load: () => Promise<T>,
  loaded: (result: T) => void,
  failed?: (error: unknown) => void,
): () => void {
  let isWanted = true
  let failures = 0
  const attempt = () => {
    alarm.set(Infinity)
    load().then(
      result => {
        if (!isWanted) return
        stop()
        loaded(result)
      },
      (error: unknown) => {
        if (!isWanted) return
        alarm.set(Math.min(firstPause * 2 ** failures++, longestPause))
        failed?.(error)
      },
    )
  }
  const alarm = new Alarm(attempt)
  const unwatch = onNetworkReturn(attempt)
  const stop = () => {
    isWanted = false
    alarm.set(Infinity)
    unwatch()
  }
  attempt()
  return stop
}
