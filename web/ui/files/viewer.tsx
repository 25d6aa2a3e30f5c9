// Shows the pictures and videos of a room at full size, one at a time.
import type { Events, MessageFile, Room, User } from '@madang/chat'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { nameOf } from '../content'
import { useTexts } from '../context'
import { focusedNear } from '../focus'
import { Icon, IconButton } from '../icons'
import { useChanges } from '../live'
import { dayOf, timeOf } from '../time'
import { holdPicture, useLink } from './hooks'
import { isVisual, kindOf } from './kinds'
import { useFileStyles } from './sheet'
import { useFileTexts } from './texts'

const swipeLength = 50 // pixels
const mostHeld = 10 // pictures at full size, until the viewer closes

interface Shown extends MessageFile { from: User; at: number }

export interface ViewerProps {
  room: Room
  files: () => readonly Shown[]
  source: Events<{ change: void }> // files may return others after each change
  first: string                    // the id of a file
  close: () => void
}

export function Viewer({ room, files, source, first, close }: ViewerProps) {
  useFileStyles()
  useChanges(source)
  const own = useFileTexts()
  const root = useRef<HTMLDivElement>(null)
  const [id, setID] = useState<string | undefined>(first)
  const all = files().filter(isVisual)
  const index = all.findIndex(file => file.id === id)
  const file = all[index]
  const move = (by: number) => { setID(all[index + by]?.id ?? id) }

  useLayoutEffect(() => {
    if (!file) close() // its message was deleted
    else if (!root.current?.contains(focusedNear(root.current))) root.current?.focus({ preventScroll: true })
  }, [file?.id, index, all.length])

  const press = (event: KeyboardEvent) => {
    const by = { ArrowLeft: -1, ArrowRight: 1 }[event.key]
    const hasOwnKeys = (event.target as Element).matches('video, .stage-zoomed')
    if (!by || hasOwnKeys || event.altKey) return
    event.preventDefault()
    move(by)
  }
  return (
    <div ref={root} class="viewer" tabIndex={-1} autofocus onKeyDown={press}>
      {file && <Slide key={id} room={room} file={file} place={all.length > 1 ? own.place(index + 1, all.length) : ''} move={move} close={close} owner={root} />}
      {index > 0 && <IconButton icon="back" class="viewer-previous" label={own.previous} onClick={() => { move(-1) }} />}
      {index < all.length - 1 && <IconButton icon="chevron" class="viewer-next" label={own.next} onClick={() => { move(1) }} />}
    </div>
  )
}

interface SlideProps { room: Room; file: Shown; place: string; move: (by: number) => void; close: () => void; owner: object }

function Slide({ room, file, place, move, close, owner }: SlideProps) {
  const t = useTexts()
  const own = useFileTexts()
  const newest = useLink(room, file.id)
  const firstLink = useRef(newest)
  const link = firstLink.current ??= newest // a renewed link would start a video again
  const stage = useRef<HTMLDivElement>(null)
  const [isZoomed, setZoomed] = useState(false)
  const [state, setState] = useState<'loading' | 'loaded' | 'failed'>('loading')
  const swipe = useSwipe(isZoomed, move, close)
  const isPicture = kindOf(file) === 'picture'
  const hasFailed = link === null || state === 'failed'
  const fail = () => { setState('failed') }
  const loaded = (src: string) => {
    holdPicture(owner, src, mostHeld)
    setState('loaded')
  }
  const toggleZoom = () => { setZoomed(!isZoomed) }

  useLayoutEffect(() => {
    const box = stage.current
    if (!box || !isZoomed) return
    box.scrollTo((box.scrollWidth - box.clientWidth) / 2, (box.scrollHeight - box.clientHeight) / 2)
    box.focus({ preventScroll: true }) // the arrow keys scroll it
  }, [isZoomed])

  const click = ({ target, currentTarget }: MouseEvent) => {
    if (target === currentTarget) close()
    else if (target instanceof HTMLImageElement) toggleZoom()
  }
  const size = { '--width': file.width, '--height': file.height }
  return (
    <>
      <div class="viewer-bar">
        <p aria-live="polite"><b>{nameOf(file.from, t)}</b><small>{[place, dayOf(file.at, t), timeOf(file.at, t)].filter(Boolean).join(' · ')}</small></p>
        {isPicture && !hasFailed && <IconButton icon="expand" label={own.zoom} pressed={isZoomed} onClick={toggleZoom} />}
        {newest && (
          <a
            class="icon-button" href={newest.download} download={file.name} target="_blank" rel="noreferrer"
            aria-label={own.download} title={own.download}
          ><Icon name="download" /></a>
        )}
        <IconButton icon="close" label={t.close} onClick={close} />
      </div>
      <div ref={stage} class={isZoomed ? 'stage stage-zoomed' : 'stage'} style={size} tabIndex={isZoomed ? 0 : -1} onClick={click} {...swipe}>
        {hasFailed && <p role="alert">{link ? own.cannotShow : t.files.gone}</p>}
        {link === undefined && <p role="status">{t.loadingPart}</p>}
        {link?.thumb && isPicture && state === 'loading' && <img src={link.thumb} alt="" draggable={false} />}
        {link && !hasFailed && (isPicture
          ? <img src={link.url} alt={file.name} draggable={false} onLoad={({ currentTarget }) => { loaded(currentTarget.src) }} onError={fail} />
          : <video src={link.url} poster={link.thumb} aria-label={file.name} controls autoplay playsInline onError={fail} />)}
      </div>
    </>
  )
}

// useSwipe returns the listeners for a finger that moves to the next picture, or down to close the viewer.
function useSwipe(isOff: boolean, move: (by: number) => void, close: () => void) {
  const start = useRef<PointerEvent>(undefined)
  const onPointerDown = (event: PointerEvent) => {
    start.current = event.pointerType === 'touch' && event.isPrimary && !isOff ? event : undefined
  }
  const onPointerUp = ({ clientX, clientY }: PointerEvent) => {
    if (!start.current) return
    const right = clientX - start.current.clientX
    const down = clientY - start.current.clientY
    start.current = undefined
    if (Math.abs(right) > Math.max(swipeLength, Math.abs(down))) move(-Math.sign(right))
    else if (down > 2 * swipeLength) close()
  }
  return { onPointerDown, onPointerUp }
}
