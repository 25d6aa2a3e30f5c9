// The preview of a picture or video. It fills a box that its parent has sized, and opens the viewer.
import type { MessageFile, Room } from '@madang/chat'
import { loadPart } from '@madang/chat/parts'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useTexts } from '../context'
import { Icon } from '../icons'
import { holdPicture, useBlobAddress, useLink } from './hooks'
import { kindOf, lengthOf } from './kinds'

const blurSize = 16 // pixels; the browser scales them smoothly
const mostHeld = 100 // previews of a room

interface Props { room: Room; file: MessageFile; open: () => void; grow?: number }

export function Tile({ room, file, open, grow }: Props) {
  const t = useTexts()
  const isVideo = kindOf(file) === 'video'
  const link = useLink(room, file.id)
  const address = link?.thumb ?? (isVideo ? undefined : link?.url)
  const [isLoaded, setLoaded] = useState(false)
  const [failed, setFailed] = useState<string>()
  const isGone = !isLoaded && (link === null || (failed !== undefined && failed === address))

  // The writer's own copy stays until that of the node has loaded.
  const own = useRef<Blob>(undefined)
  own.current = isLoaded ? undefined : own.current ?? (isVideo ? file.local?.poster : file.local?.data) as Blob | undefined
  const ownAddress = useBlobAddress(own.current)

  const loaded = (src: string) => {
    holdPicture(room, src, mostHeld)
    setLoaded(true)
  }
  const note = file.duration && isVideo ? lengthOf(file.duration) : file.type === 'image/gif' && 'GIF'
  return (
    <button type="button" class="tile" style={{ flexGrow: grow }} onClick={open}>
      <span class="hidden">{t.files.label(kindOf(file), 1)}: {file.name}</span>
      {file.blurhash && !isLoaded && <Blur hash={file.blurhash} />}
      {ownAddress && <img src={ownAddress} alt="" />}
      {address && !isGone && (
        <img
          key="stored" src={address} alt="" loading="lazy" draggable={false}
          onLoad={({ currentTarget }) => { loaded(currentTarget.src) }} onError={() => { setFailed(address) }}
        />
      )}
      {(isGone || (isVideo && file.id)) && <span class="round"><Icon name={isGone ? 'alert' : 'play'} /></span>}
      {note && <span class="tile-note">{note}</span>}
    </button>
  )
}

function Blur({ hash }: { hash: string }) {
  const canvas = useRef<HTMLCanvasElement>(null)
  useEffect(() => {
    loadPart(() => import('fast-blurhash'), 'decodeBlurHash').then(({ decodeBlurHash }) => {
      const pixels = new ImageData(blurSize, blurSize)
      pixels.data.set(decodeBlurHash(hash, blurSize, blurSize))
      canvas.current?.getContext('2d')?.putImageData(pixels, 0, 0)
    }).catch(() => undefined) // the tile stays plain
  }, [hash])
  return <canvas ref={canvas} width={blurSize} height={blurSize} />
}
