// Chooses the content of the panel beside a room.
import type { PanelProps } from '../panel-frame'
import { useRights } from '../rights'
import { Details } from './details'
import { RoomFiles } from './files'
import { RestrictedUsers } from './restricted'
import { RoomSearch } from './room-search'
import { RoomSettings } from './settings'
import { ThreadPanel } from './thread'
import { ThreadList } from './threads'

export function PanelContent(props: PanelProps) {
  const { canModerate } = useRights(props.chat, props.room)
  const shown = props.panel.value
  if (!shown) return null
  if (shown.kind === 'thread') return <ThreadPanel key={`${shown.seq}/${shown.answer ?? ''}`} {...props} seq={shown.seq} answer={shown.answer} />
  if (shown.kind === 'threads') return <ThreadList {...props} />
  if (shown.kind === 'search') return <RoomSearch {...props} />
  if (shown.kind === 'files') return <RoomFiles {...props} />
  if (shown.kind === 'details' || !canModerate) return <Details {...props} />
  if (shown.kind === 'settings') return <RoomSettings {...props} />
  return <RestrictedUsers key={shown.kind} {...props} kind={shown.kind} />
}
