// The first page of a room's panel: its name and topic, the actions of the user, and the members.
import { canLeave } from '@madang/chat/display'
import { useFileLimits } from '../../ui/files/hooks'
import { Icon, type IconName } from '../../ui/icons'
import { useApp, useTexts } from '../context'
import { PanelFrame, type Panel, type PanelProps } from '../panel-frame'
import { useRights } from '../rights'
import { RoomPicture, topicOf } from '../room-name'
import { Announce } from './announce'
import { Invite } from './invite'
import { useLeave } from './leave'
import { Members } from './members'
import { usePanelTexts } from './texts'

export function Details({ chat, room, panel }: PanelProps) {
  const t = useTexts()
  const own = usePanelTexts()
  const { attempt, showDialog } = useApp().ui.overlay
  const { canInvite, canModerate } = useRights(chat, room)
  const leave = useLeave(chat, room)
  const hasFiles = useFileLimits(chat) !== undefined
  const topic = topicOf(room)
  const item = (icon: IconName, label: string, run: () => unknown, kind = '') => (
    <button type="button" class={kind} onClick={() => { void attempt(run) }}><Icon name={icon} />{label}</button>
  )
  const page = (icon: IconName, label: string, shown: Panel) => item(icon, label, () => { panel.value = shown }, 'leads-on')
  const invite = () => showDialog(own.invitePeople, close => <Invite chat={chat} room={room} close={close} />)
  const announce = () => showDialog(own.announce, close => <Announce room={room} close={close} />)
  return (
    <PanelFrame title={t.details} panel={panel}>
      <div class="panel-body">
        <div class="room-card">
          <RoomPicture chat={chat} room={room} />
          <div>
            <h2>{room.name}</h2>
            <p class="hint">{t.roomKind[room.kind === 'public' ? 'public' : 'private']}</p>
          </div>
          {topic && <p class="room-topic" dir="auto">{topic}</p>}
          {room.onHold && <p class="room-topic hint">{own.onHold}</p>}
        </div>
        <div class="menu">
          {canInvite && item('addPerson', own.invitePeople, invite)}
          {canModerate && item('megaphone', own.announce, announce)}
          {hasFiles && page('file', t.files.shared, { kind: 'files' })}
          {canModerate && page('sliders', own.settings, { kind: 'settings' })}
          {canModerate && chat.rules.values.acceptInvitations && page('clock', own.lists.invited.title, { kind: 'invited' })}
          {canModerate && page('bellOff', own.lists.mutes.title, { kind: 'mutes' })}
          {canModerate && page('block', own.lists.bans.title, { kind: 'bans' })}
          {canLeave(room) && item('logOut', t.leave, leave, 'is-danger')}
        </div>
        <Members chat={chat} room={room} />
      </div>
    </PanelFrame>
  )
}
