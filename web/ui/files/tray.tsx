// The files that the next message will have. The tray takes them from the file dialog, the clipboard and a drop.
import type { Attachment, FileLimits } from '@madang/chat'
import type { Signal } from '@preact/signals'
import type { RefObject } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { useOverlay, useTexts } from '../context'
import type { Picked } from '../drafts'
import { Icon, IconButton } from '../icons'
import { useBlobAddress } from './hooks'
import { sizeOf } from './kinds'
import { measure } from './measure'
import { useFileStyles } from './sheet'
import { useFileTexts } from './texts'

const mostFiles = 30

interface Props {
  picked: Signal<readonly Picked[]>
  limits: FileLimits
  input: RefObject<HTMLInputElement | null> // the composer's button opens it
  field: RefObject<HTMLTextAreaElement | null>
}

type Add = (files: File[]) => void

export function Tray({ picked, limits, input, field }: Props) {
  useFileStyles()
  const t = useTexts()
  const own = useFileTexts()
  const { toast, ask } = useOverlay()
  const remove = (file: File) => { picked.value = picked.value.filter(other => other.file !== file) }
  const refusalOf = ({ name, size }: File) => {
    if (size === 0) return own.unreadable(name)
    if (limits.maxSize > 0 && size > limits.maxSize) return own.tooLarge(name, sizeOf(limits.maxSize, t))
    return picked.value.length >= mostFiles ? own.tooMany(mostFiles) : undefined
  }
  const addOne = (file: File, original: boolean) => {
    const refusal = refusalOf(file)
    if (refusal) {
      toast(() => refusal)
      return
    }
    picked.value = [...picked.value, { file, attachment: measure(file).then(measured => ({ ...measured, original })) }]
    file.slice(0, 1).arrayBuffer().catch(() => { // a folder
      remove(file)
      toast(() => own.unreadable(file.name))
    })
  }
  const add: Add = files => {
    for (const file of files) if (!mayKeepLocation(file)) addOne(file, false)
    field.current?.focus({ preventScroll: true })
    const located = files.filter(mayKeepLocation)
    if (located.length > 0) void ask(own.keepsLocation, t.files.attach).then(isAgreed => {
      if (isAgreed) for (const file of located) addOne(file, true)
    })
  }
  const choose = (chooser: HTMLInputElement) => {
    add([...chooser.files ?? []])
    chooser.value = '' // so that the same file can be chosen again
  }
  const drop = (file: File) => {
    remove(file)
    field.current?.focus({ preventScroll: true })
  }
  const isOver = useArrivals(input, add)
  return (
    <>
      <input ref={input} type="file" multiple hidden onChange={event => { choose(event.currentTarget) }} />
      {isOver && <div class="drop-zone"><p><Icon name="attach" />{own.drop}</p></div>}
      {picked.value.length > 0 && (
        <ul class="tray" aria-label={own.tray}>
          {picked.value.map(one => <Preview key={one} {...one} remove={() => { drop(one.file) }} />)}
        </ul>
      )}
    </>
  )
}

// mayKeepLocation reports whether a file is a video or a picture from which the node cannot remove a location.
// Drawings such as GIF and SVG do not come from cameras.
function mayKeepLocation({ type }: File): boolean {
  return /^(video\/(?!mp4|quicktime|3gpp|webm|(x-)?matroska)|image\/(?!jpeg|png|webp|hei[cf]|avif|tiff|.*dng|gif|svg|.*(bmp|icon|icns|dwg|dxf)))/.test(type)
}

// useArrivals takes the files that are pasted or dropped in the room or thread around an element. It reports a drag above it.
function useArrivals(inner: RefObject<HTMLElement | null>, add: Add): boolean {
  const [isOver, setOver] = useState(false)
  const latest = useRef(add)
  latest.current = add
  useLayoutEffect(() => {
    const area = inner.current?.parentElement
    const stop = new AbortController()
    const options = { signal: stop.signal }
    const drag = (event: DragEvent) => {
      if (!event.dataTransfer?.types.includes('Files')) return
      event.preventDefault()
      setOver(event.type !== 'drop')
      if (event.type === 'drop') latest.current([...event.dataTransfer.files])
    }
    const leave = ({ relatedTarget }: DragEvent) => {
      if (!area?.contains(relatedTarget as Node | null)) setOver(false)
    }
    const paste = (event: ClipboardEvent) => {
      const { files = [], types = [] } = event.clipboardData ?? {}
      const isDocument = types.includes('text/plain') && types.includes('text/html') // office programs add a picture of the text
      if (files.length === 0 || isDocument) return
      event.preventDefault()
      latest.current([...files])
    }
    for (const type of ['dragenter', 'dragover', 'drop'] as const) area?.addEventListener(type, drag, options)
    area?.addEventListener('dragleave', leave, options)
    area?.addEventListener('paste', paste, options)
    return () => { stop.abort() }
  }, [])
  return isOver
}

function Preview({ file, attachment, remove }: Picked & { remove: () => void }) {
  const t = useTexts()
  const own = useFileTexts()
  const [measured, setMeasured] = useState<Attachment>()
  useEffect(() => { void attachment.then(setMeasured) }, [attachment])
  const isPicture = file.type.startsWith('image/') && measured?.width !== undefined
  const address = useBlobAddress(isPicture ? file : measured?.poster as Blob | undefined)
  return (
    <li title={file.name}>
      {address
        ? <img src={address} alt={file.name} draggable={false} />
        : <span class="tray-file"><Icon name="file" /><bdi>{file.name}</bdi><small>{sizeOf(file.size, t)}</small></span>}
      {measured?.poster && <span class="round"><Icon name="play" /></span>}
      <IconButton icon="close" label={own.remove(file.name)} onClick={remove} />
    </li>
  )
}
