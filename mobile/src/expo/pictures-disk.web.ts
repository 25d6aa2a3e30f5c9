// In the web build a picture is a Blob, and the library keeps unsent ones in IndexedDB.

import type * as native from './pictures-disk'

export const takePicture: typeof native.takePicture = async uri => {
  const data = await (await fetch(uri)).blob()
  URL.revokeObjectURL(uri)
  return data
}

export const dropOriginal: typeof native.dropOriginal = uri => { URL.revokeObjectURL(uri) }

export const folder: typeof native.folder = undefined
