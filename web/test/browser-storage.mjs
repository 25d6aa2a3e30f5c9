// What a browser has stored for the origin of a page.
import { until } from './until.mjs'

// storedText returns the content of all storage areas, databases and caches as one text.
export const storedText = (page) => page.evaluate(async () => {
  const resultOf = (request) => new Promise((resolve, reject) => Object.assign(request, { onsuccess: () => resolve(request.result), onerror: reject }))
  const found = [{ ...window.localStorage }, { ...window.sessionStorage }]
  for (const { name } of await window.indexedDB.databases()) {
    const database = await resultOf(window.indexedDB.open(name))
    for (const table of database.objectStoreNames) found.push(await resultOf(database.transaction(table).objectStore(table).getAll()))
    database.close()
  }
  for (const name of await window.caches?.keys() ?? []) {
    for (const response of await (await window.caches.open(name)).matchAll()) found.push(await response.text())
  }
  return JSON.stringify(found)
})

export const untilStored = (page, text) => until(async () => (await storedText(page)).includes(text))
export const untilDeleted = (page, text) => until(async () => !(await storedText(page)).includes(text))

// untilPageSaved waits until the service worker can start the page.
export const untilPageSaved = (page) => page.waitForFunction(() => window.navigator.serviceWorker.controller?.state === 'activated')
