// Downloaded pictures are in the cache directory, which backups leave out.

import { Directory, File, Paths } from 'expo-file-system'
import type { Phone } from '../phone'
import { remove } from './pictures-disk'

const partSuffix = '.part' // Android writes into the destination, so a download that was cut short must not get the name

export const cacheFolder: Phone['cacheFolder'] = name => {
  const directory = new Directory(Paths.cache, 'madang-pictures', name)
  return {
    list() {
      const files = []
      for (const file of directory.exists ? directory.list() : []) {
        if (file instanceof File && !file.name.endsWith(partSuffix)) {
          files.push({ name: file.name, size: file.size, at: file.lastModified ?? 0 })
        } else file.delete()
      }
      return files.sort((a, b) => a.at - b.at)
    },
    async download(name, url, signal) {
      directory.create({ intermediates: true, idempotent: true })
      const part = new File(directory, name + partSuffix)
      try {
        await File.downloadFileAsync(url, part, { signal, idempotent: true, headers: { 'Cache-Control': 'no-store' } })
        if (signal.aborted) throw new Error('The download was cancelled.')
        part.rename(name)
      } catch (error) {
        remove(part)
        throw error
      }
      return new File(directory, name).size
    },
    find(name) {
      const file = new File(directory, name)
      return file.exists ? file.uri : undefined
    },
    remove(name) {
      remove(new File(directory, name))
    },
    clear() {
      remove(directory)
    },
  }
}
