// The files in the bubble of a message: an album of its pictures and videos, and cards for the others.
import type { Feed, Message, MessageFile, Room, Thread } from '@madang/chat'
import { isVoiceNote } from '@madang/chat/display'
import { loadPart } from '@madang/chat/parts'
import type { ComponentChildren, ComponentType } from 'preact'
import { useTexts, useUi, type Ui } from '../context'
import { Icon } from '../icons'
import { ratioOf, rowsOf } from './album'
import { Card } from './card'
import { isVisual } from './kinds'
import { Tile } from './tile'
import type { ViewerProps } from './viewer'

export interface VoiceNoteProps { room: Room; file: MessageFile; data: unknown; progress: ComponentChildren }

interface Props { room: Room; view: Feed | Thread; message: Message; VoiceNote?: ComponentType<VoiceNoteProps> | undefined }

// showViewer opens a picture or video at full size.
export async function showViewer({ overlay, texts }: Ui, props: Omit<ViewerProps, 'close'>): Promise<void> {
  await overlay.attempt(async () => {
    const { Viewer } = await loadPart(() => import('./viewer'), 'Viewer')
    await overlay.showDialog(texts.value.files.viewer, close => <Viewer {...props} close={close} />)
  })
}

// filesIn returns the files of the stored messages of a view, with their writers.
function filesIn(view: Feed | Thread) {
  const messages = [...'root' in view && view.root ? [view.root] : [], ...view.messages]
  return messages.flatMap(({ files, from, at, seq }) => seq === undefined ? [] : files.map(file => ({ ...file, from, at })))
}

export function Attached({ room, view, message, VoiceNote }: Props) {
  const ui = useUi()
  const visual = message.files.filter(isVisual)
  const others = message.files.filter(file => !isVisual(file))
  const progress = (files: MessageFile[]) => (
    message.status === 'waiting' && files.some(({ id }) => !id) && <Progress files={files} cancel={() => { room.discard(message) }} />
  )
  const open = ({ id }: MessageFile) => {
    if (id && message.seq !== undefined) void showViewer(ui, { room, source: view, files: () => filesIn(view), first: id })
  }
  const row = (files: MessageFile[], key: number) => {
    const ratios = files.map(file => ratioOf(file, visual.length === 1))
    return (
      <div key={key} class="album-row" style={{ aspectRatio: String(ratios.reduce((sum, ratio) => sum + ratio)) }}>
        {files.map((file, i) => <Tile key={i} room={room} file={file} grow={10 * (ratios[i] ?? 1)} open={() => { open(file) }} />)}
      </div>
    )
  }
  return (
    <>
      {visual.length > 0 && <div class="album">{rowsOf(visual).map(row)}{progress(visual)}</div>}
      {others.map((file, i) => VoiceNote && i === 0 && isVoiceNote(message)
        ? <VoiceNote key={i} room={room} file={file} data={message.data as unknown} progress={progress([file])} />
        : <Card key={i} room={room} file={file} progress={progress([file])} />)}
    </>
  )
}

// Progress is a ring around the button that cancels the message.
function Progress({ files, cancel }: { files: MessageFile[]; cancel: () => void }) {
  const t = useTexts()
  const total = files.reduce((sum, { size }) => sum + size, 0)
  const sent = files.reduce((sum, { size, progress = 0 }) => sum + size * progress, 0)
  const percent = Math.floor(100 * sent / (total || 1))
  return (
    <span class="round upload">
      <svg viewBox="0 0 40 40" role="progressbar" aria-label={t.files.uploading} aria-valuenow={percent}>
        <circle cx="20" cy="20" r="17" pathLength="100" stroke-dasharray={`${Math.max(3, percent)} 100`} />
      </svg>
      <button type="button" aria-label={t.files.cancel} title={t.files.cancel} onClick={cancel}><Icon name="close" /></button>
    </span>
  )
}
