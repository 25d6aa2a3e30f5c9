// The addresses of files, and the limits of uploads.
import type { Chat, FileLimits, FileLink, Local, Room } from '@madang/chat'
import { keepTrying } from '@madang/chat/parts'
import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { useValue } from '../live'

const lastLimits = new WeakMap<Chat, FileLimits>() // so that a room that opens without a connection takes files too

const limitsKey = 'file-limits'

// useFileLimits returns the limits if the user can send files. With a store, they are also known after an offline launch.
export function useFileLimits(chat: Chat, store?: Local): FileLimits | undefined {
  const isOnline = useValue(chat, c => c?.status === 'online')
  const [limits, setLimits] = useState(() => lastLimits.get(chat) ?? store?.get(limitsKey) as FileLimits | undefined)
  useEffect(() => {
    if (!isOnline) return undefined
    return keepTrying(() => chat.fileLimits(), found => {
      lastLimits.set(chat, found)
      store?.set(limitsKey, found)
      setLimits(found)
    })
  }, [chat, isOnline])
  return limits?.enabled ? limits : undefined
}

// useLink returns undefined while the link loads, and null if the file cannot be read.
export function useLink(room: Room, id: string | undefined): FileLink | null | undefined {
  const [link, setLink] = useState<FileLink | null>()
  useLayoutEffect(() => id === undefined ? undefined : room.followLink(id, found => { setLink(found ?? null) }), [room, id])
  return link
}

export function useBlobAddress(blob: Blob | undefined): string | undefined {
  const address = useMemo(() => blob && URL.createObjectURL(blob), [blob])
  useEffect(() => () => { if (address) URL.revokeObjectURL(address) }, [address])
  return address
}

const heldPictures = new WeakMap<object, HTMLImageElement[]>()

// holdPicture keeps a loaded picture in memory while its owner exists and it is among the owner's newest. The node forbids
// caching on disk, but a browser reuses a picture that the page still refers to.
export function holdPicture(owner: object, src: string, most: number): void {
  const others = heldPictures.get(owner)?.filter(picture => picture.src !== src) ?? []
  heldPictures.set(owner, [Object.assign(new Image(), { src }), ...others].slice(0, most))
}
