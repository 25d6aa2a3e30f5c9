// The menu of a message: its whole text, a report, and the actions of moderators.
import type { Message, Room } from '@madang/chat'
import { canChange } from '@madang/chat/display'
import { previewOf, summaryOf } from '../../ui/content'
import { useTexts, useUi, type Ui } from '../../ui/context'
import { actionsFor, plainOf } from '../../ui/extensions'
import { MenuItem } from '../../ui/menu-item'
import { exactTime } from '../../ui/time'
import { DialogForm } from '../dialog-form'
import { Report } from '../report'
import { Quote, RestrictItems } from '../restrict'
import { writerOf } from './row'
import { useRights, type Scene } from './scene'
import { useLiveTexts } from './texts'

// A ban proposes to delete the writer's messages of so many seconds.
export const recentSeconds = 24 * 3600

export function showMenu({ overlay, texts }: Ui, scene: Scene, message: Message, anchor: Element): void {
  overlay.showPopup(anchor, texts.value.actions, () => <Menu scene={scene} message={message} />)
}

// replacePin leaves at most one pin, since the layout shows only the newest. The shown pin is removed last, so that no
// older one appears meanwhile.
async function replacePin({ pinned: [shown, ...hidden], moderation }: Room, seq: number | undefined): Promise<void> {
  for (const old of hidden) await moderation.pin(old, false)
  if (seq !== undefined) await moderation.pin(seq, true)
  if (shown !== undefined && shown !== seq) await moderation.pin(shown, false)
}

function Menu({ scene, message }: { scene: Scene; message: Message }) {
  const { chat, room, connected, cdnRoom } = scene
  const { overlay, extensions } = useUi()
  const t = useTexts()
  const name = writerOf(message, t, useLiveTexts())
  const rights = useRights(scene)
  const staff = rights?.canModerate ? connected : undefined
  const { seq = 0, from } = message
  const isOwn = from.id === chat.me.id
  // The feed of a CDN does not reveal a hold, so there the node refuses the deletion.
  const canDeleteOwn = connected
    ? canChange(connected.chat, connected.room, message)
    : chat.now() - message.at <= (cdnRoom?.editWindow || Infinity) * 1000
  const canDelete = isOwn ? canDeleteOwn : rights?.canDeleteOthers
  const isPinned = room.pinned[0] === seq
  const report = () =>
    overlay.showDialog(t.report, close => <Report room={room} seq={seq} writer={from} close={close} />)
  const remove = async () => {
    if (!connected) await cdnRoom?.delete(message)
    else if (isOwn) connected.room.delete(message)
    else await connected.room.moderation.deleteMessage(seq)
  }
  const askAndRemove = () =>
    overlay.showDialog(t.deleteAsk, close => (
      <DialogForm title={t.deleteAsk} action={t.delete} submit={remove} close={close} isDanger>
        <Quote text={t.said(name, previewOf(message, t))} />
      </DialogForm>
    ))
  return (
    <div class="menu live-menu">
      <div class="live-card">
        <b dir="auto">{name}</b>
        <p class="hint">{exactTime(message.at, t)}</p>
        <p class="whole" dir="auto" tabIndex={0}>
          {summaryOf(message, t)}
        </p>
      </div>
      {actionsFor(extensions.value, message).map(action => (
        <MenuItem key={action} icon="chevron" label={action.label} run={() => action.run(plainOf(message))} />
      ))}
      {staff && (
        <MenuItem
          icon="pin"
          label={isPinned ? t.unpin : t.pin}
          run={() => replacePin(staff.room, isPinned ? undefined : seq)}
        />
      )}
      {rights && !rights.canModerate && !isOwn && <MenuItem icon="alert" label={t.report} run={report} />}
      {rights && canDelete && <MenuItem icon="trash" label={t.delete} run={askAndRemove} isDanger />}
      {staff && <RestrictItems {...staff} message={message} banDeletes={recentSeconds} />}
    </div>
  )
}
