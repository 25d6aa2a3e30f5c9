// Copies the storage of a tab out of a browser and back. Playwright's storageState has neither sessionStorage nor files.

// readStorage runs in a page.
export async function readStorage() {
  const done = (request) => new Promise((resolve) => { request.onsuccess = () => resolve(request.result) })
  async function encode(value) {
    if (value instanceof window.Blob) return { blob: await value.text(), name: value.name, type: value.type }
    if (value && typeof value === 'object') for (const key of Object.keys(value)) value[key] = await encode(value[key])
    return value
  }
  const databases = []
  for (const { name, version } of await window.indexedDB.databases()) {
    const database = await done(window.indexedDB.open(name))
    const tables = []
    for (const table of database.objectStoreNames) {
      const store = database.transaction(table).objectStore(table)
      const [keys, values] = await Promise.all([done(store.getAllKeys()), done(store.getAll())])
      tables.push({ table, keys, values: JSON.stringify(await encode(values)) })
    }
    database.close()
    databases.push({ name, version, tables })
  }
  return { local: { ...window.localStorage }, session: { ...window.sessionStorage }, databases }
}

// writeStorage runs in a page, and takes the result of readStorage.
export async function writeStorage({ local, session, databases }) {
  Object.assign(window.localStorage, local)
  Object.assign(window.sessionStorage, session)
  function decode(_, value) {
    if (value?.blob === undefined) return value
    return value.name ? new window.File([value.blob], value.name, value) : new window.Blob([value.blob], value)
  }
  for (const { name, version, tables } of databases) {
    const opening = window.indexedDB.open(name, version)
    opening.onupgradeneeded = () => {
      for (const { table, keys, values } of tables) {
        const store = opening.result.createObjectStore(table)
        JSON.parse(values, decode).forEach((value, i) => store.put(value, keys[i]))
      }
    }
    await new Promise((resolve, reject) => Object.assign(opening, { onsuccess: resolve, onerror: reject }))
    opening.result.close()
  }
}
