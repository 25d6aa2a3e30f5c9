// In the web build a picture is a Blob, and the library keeps unsent ones in IndexedDB.

import type * as native from './pictures-disk'

export const takePicture: typeof native.takePicture = async (uri, original) => {
  const data = await (await fetch(uri)).blob()
  for (const address of [uri, original]) URL.revokeObjectURL(address)
  return data
}

export const folder: typeof native.folder = undefined
