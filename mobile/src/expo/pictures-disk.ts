// Where a phone has pictures: picked ones in the cache until the next start, unsent ones among the app's documents.

import type { Attachment } from '@madang/chat'
import { Directory, File, Paths } from 'expo-file-system'
import type { Pictures } from '../phone'

const picked = () => new Directory(Paths.cache, 'madang-picked')
let hasPicked = false // in this run

export function remove(entry: File | Directory): void {
  if (entry.exists) entry.delete()
}

/** takePicture returns a converted picture as the data of an attachment. */
export async function takePicture(uri: string): Promise<Attachment['data']> {
  if (!hasPicked) remove(picked())
  hasPicked = true
  picked().create({ intermediates: true, idempotent: true })
  const source = new File(uri)
  const file = new File(picked(), source.name)
  await source.move(file)
  return { uri: file.uri, type: 'image/jpeg', size: file.size }
}

/** dropOriginal deletes the picker's copy of a picture, which can have its location. */
export function dropOriginal(uri: string): void {
  if (uri.startsWith(Paths.cache.uri)) remove(new File(uri))
}

export const folder: Pictures['folder'] = name => {
  const directory = new Directory(Paths.document, 'madang-unsent', name)
  if (!hasPicked) remove(picked())
  return {
    add(name, uri) {
      directory.create({ intermediates: true, idempotent: true })
      const part = new File(directory, 'part') // a copy that a crash has cut short must not get the name
      remove(part)
      try {
        new File(uri).copySync(part)
      } catch (error) {
        remove(part)
        throw error
      }
      part.rename(name)
    },
    find(name) {
      const file = new File(directory, name)
      return file.exists ? file.uri : undefined
    },
    async read(name, offset, length) {
      const handle = new File(directory, name).open()
      try {
        handle.offset = offset
        return await Promise.resolve(handle.readBytes(length)) // From Expo 58 on, it reads on another thread.
      } finally {
        handle.close()
      }
    },
    remove(name) {
      remove(new File(directory, name))
    },
    clear() {
      remove(directory)
      remove(picked())
    },
  }
}
