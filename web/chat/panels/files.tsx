// The pictures, videos and other files of a room, newest first.
import type { RoomFile } from '@madang/chat'
import { nameOf } from '../../ui/content'
import { showViewer } from '../../ui/files/attached'
import { Card } from '../../ui/files/card'
import { isVisual } from '../../ui/files/kinds'
import { useFileStyles } from '../../ui/files/sheet'
import { useFileTexts } from '../../ui/files/texts'
import { Tile } from '../../ui/files/tile'
import { useChanges } from '../../ui/live'
import { shortTime } from '../../ui/time'
import { useApp, useTexts } from '../context'
import { PanelFrame, type PanelProps } from '../panel-frame'
import { Paged } from './paged'

export function RoomFiles({ room, panel }: PanelProps) {
  useFileStyles()
  useChanges(room.files)
  const t = useTexts()
  const own = useFileTexts()
  const { ui } = useApp()
  const visual = room.files.items.filter(isVisual)
  const open = (first: string) => { void showViewer(ui, { room, source: room.files, files: () => room.files.items, first }) }
  const card = (file: RoomFile) => !isVisual(file) && (
    <li key={file.id} class="shared-file"><Card room={room} file={file} note={`${nameOf(file.from, t)} · ${shortTime(file.at, t)}`} /></li>
  )
  return (
    <PanelFrame title={t.files.shared} panel={panel} {...!room.peer && { parent: { kind: 'details' } }}>
      <div class="panel-body">
        {visual.length > 0 && (
          <div class="shared-tiles">{visual.map(file => <Tile key={file.id} room={room} file={file} open={() => { open(file.id) }} />)}</div>
        )}
        <Paged list={room.files} empty={own.noFiles} row={card} />
      </div>
    </PanelFrame>
  )
}
