// The pictures of unsent messages.

import type { Attachment, DiskFile, Vault } from '@madang/chat'
import type { Folder, Phone } from './phone'
import { folderName, nameOf, type Saved } from './saved'

const prefix = 'pictures:' // of the keys in the storage

/** Kept is an attachment whose files have names in the folder instead of addresses. */
type Kept = Omit<Attachment, 'data' | 'poster'> & { data: DiskFile; poster?: DiskFile }

const blobURIs = new WeakMap<Blob, string>()

/** pictureURI returns the address from which an Image shows an unsent picture. Once the message is sent, use its link. */
export function pictureURI({ data }: Attachment): string {
  if ('uri' in data) return data.uri
  const uri = blobURIs.get(data) ?? URL.createObjectURL(data)
  blobURIs.set(data, uri)
  return uri
}

/** vaultOf returns the vault of a user, if the phone has a directory for files. */
export function vaultOf(phone: Pick<Phone, 'url' | 'formerUrl' | 'pictures'>, { storage }: Pick<Saved, 'storage'>, user: string): Vault | undefined {
  const folder = phone.pictures?.folder?.(folderName(nameOf(phone), user))
  return folder && new FolderVault(folder, storage)
}

/** now runs the work before it returns, and gives its result or error to a promise. */
function now<T>(work: () => T): Promise<T> {
  return new Promise(resolve => { resolve(work()) })
}

const filesOf = ({ data, poster }: Kept) => poster ? [data, poster] : [data]

/** withURIs returns a copy of an attachment with other addresses. */
function withURIs(attachment: Attachment, uriOf: (uri: string) => string): Kept {
  const convert = (file: Blob | DiskFile): DiskFile => {
    if (!('uri' in file)) throw new Error('A phone cannot save a Blob. Pass a file with a uri.')
    return { uri: uriOf(file.uri), type: file.type, size: file.size }
  }
  const { data, poster, ...facts } = attachment
  return { ...facts, data: convert(data), ...poster && { poster: convert(poster) } }
}

/** FolderVault has a record in the storage for each message. A record is written before its files and removed after them. */
class FolderVault implements Vault {
  constructor(readonly folder: Folder, readonly storage: Storage) {}

  get(key: string): Promise<Attachment[] | undefined> {
    return now(() => {
      const found = this.#read(key).map(kept => this.#find(kept))
      return found.length > 0 && found.flatMap(filesOf).every(({ uri }) => uri) ? found : undefined
    })
  }

  set(key: string, attachments: readonly Attachment[]): Promise<void> {
    return now(() => {
      const stem = Date.now().toString(36) + Math.random().toString(36).slice(2)
      const sources = new Map<string, string>()
      const record = attachments.map(attachment => withURIs(attachment, uri => {
        const name = `${stem}-${sources.size}${/\.\w{1,5}$/.exec(uri)?.[0] ?? ''}` // iOS shows a picture by its extension
        sources.set(name, uri)
        return name
      }))
      this.#remove(key)
      this.storage.setItem(prefix + key, JSON.stringify(record))
      for (const [name, uri] of sources) this.folder.add(name, uri)
    })
  }

  remove(key: string): Promise<void> {
    return now(() => { this.#remove(key) })
  }

  keys(): Promise<string[]> {
    return now(() => this.#keys())
  }

  clear(): Promise<void> {
    return now(() => {
      this.folder.clear()
      for (const key of this.#keys()) this.storage.removeItem(prefix + key)
    })
  }

  #find(kept: Kept): Kept {
    const found = withURIs(kept, name => this.folder.find(name) ?? '')
    const read = this.folder.read?.bind(this.folder, kept.data.uri)
    return read ? { ...found, data: { ...found.data, read } } : found
  }

  #keys(): string[] {
    const all = Array.from({ length: this.storage.length }, (_, i) => this.storage.key(i) ?? '')
    return all.filter(key => key.startsWith(prefix)).map(key => key.slice(prefix.length))
  }

  #read(key: string): Kept[] {
    return JSON.parse(this.storage.getItem(prefix + key) ?? '[]') as Kept[]
  }

  #remove(key: string): void {
    for (const { uri } of this.#read(key).flatMap(filesOf)) this.folder.remove(uri)
    this.storage.removeItem(prefix + key)
  }
}
