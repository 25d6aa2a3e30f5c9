// The settings of a room. Operators have slow mode and freezing, and owners have all.
import type { Room } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { pictureOf, RoomAvatar } from '../../ui/avatar'
import { useOverlay } from '../../ui/context'
import { AvatarChoice } from '../../ui/files/avatar-choice'
import { useFileLimits } from '../../ui/files/hooks'
import { useChanges } from '../../ui/live'
import { durationOf } from '../../ui/time'
import { useApp, useTexts } from '../context'
import { PanelFrame, type PanelProps } from '../panel-frame'
import { useRights } from '../rights'
import { topicOf } from '../room-name'
import { usePanelTexts } from './texts'

const slowSeconds = [0, 5, 10, 30, 60, 300, 900, 3600]

export function RoomSettings({ chat, room, panel }: PanelProps) {
  const t = useTexts()
  const own = usePanelTexts()
  const { route, ui: { overlay: { ask, attempt } } } = useApp()
  const { canManage, canDeleteRoom } = useRights(chat, room)
  const hasFiles = useFileLimits(chat) !== undefined
  const setKind = async (kind: 'public' | 'private') => {
    if (kind === 'private' || await ask(own.publicAsk, own.makePublic)) await room.update({ kind })
  }
  const destroy = async () => {
    if (!await ask(own.deleteAsk(room.name), own.deleteRoom)) return
    await room.destroy()
    route.go('')
  }
  const slowOptions = [...new Set([...slowSeconds, room.slowMode])].map(seconds => [seconds, seconds ? durationOf(seconds, t) : own.off] as const)
  return (
    <PanelFrame title={own.settings} panel={panel} parent={{ kind: 'details' }}>
      <div class="panel-body room-settings">
        {canManage && hasFiles && <Picture room={room} />}
        {canManage && <NameForm room={room} />}
        {canManage && !room.managed && (
          <Setting
            label={own.visibility} value={room.kind === 'public' ? 'public' : 'private'} change={setKind}
            options={[['private', own.kinds.private], ['public', own.kinds.public]]}
          />
        )}
        {canManage && room.kind === 'private' && (
          <Setting
            label={own.history} value={room.history} change={history => room.update({ history })}
            options={[['all', own.histories.all], ['joined', own.histories.joined]]}
          />
        )}
        {canManage && (
          <Setting
            label={own.defaultNotifications} value={room.notifyDefault ?? 'default'} change={notifyDefault => room.update({ notifyDefault })}
            options={[['default', own.bySize], ['all', t.choices.level.all], ['mentions', t.choices.level.mentions], ['none', t.choices.level.none]]}
          />
        )}
        <Setting label={own.slowMode} value={room.slowMode} options={slowOptions} change={seconds => room.moderation.setSlowMode(seconds)} />
        <div class="field">
          <button type="button" class="button" onClick={() => { void attempt(() => room.moderation.freeze(!room.frozen)) }}>
            {room.frozen ? own.unfreeze : own.freeze}
          </button>
          <p>{own.freezeHint}</p>
        </div>
        {canDeleteRoom && <button type="button" class="button button-danger" onClick={() => { void attempt(destroy) }}>{own.deleteRoom}</button>}
      </div>
    </PanelFrame>
  )
}

function Picture({ room }: { room: Room }) {
  useChanges(room)
  const picture = pictureOf(room)
  const hasPicture = picture !== undefined
  return (
    <div class="room-picture">
      <RoomAvatar key={picture} room={room} />
      {!(hasPicture && room.onHold) && <AvatarChoice owner={room} hasPicture={hasPicture} />}
    </div>
  )
}

// NameForm sends only the fields that the user has changed, and the others follow the room.
function NameForm({ room }: { room: Room }) {
  useChanges(room)
  const t = useTexts()
  const own = usePanelTexts()
  const { attempt, toast } = useOverlay()
  const typed = useSignal<{ name?: string; topic?: string }>({})
  const { name, topic } = typed.value
  const type = (field: 'name' | 'topic') => (event: Event) => {
    typed.value = { ...typed.value, [field]: (event.currentTarget as HTMLInputElement).value }
  }
  const save = async () => {
    await room.update({ ...name && { name: name.trim() }, ...topic !== undefined && { attributes: { topic: topic.trim() || null } } })
    typed.value = {}
    toast(() => own.saved)
  }
  const submit = (event: SubmitEvent) => {
    event.preventDefault()
    void attempt(save)
  }
  return (
    <form onSubmit={submit}>
      <label class="field">
        <span>{own.name}</span>
        <input value={name ?? room.name} maxLength={80} autocomplete="off" dir="auto" onInput={type('name')} />
      </label>
      <label class="field">
        <span>{own.topic}</span>
        <input value={topic ?? topicOf(room)} maxLength={250} placeholder={own.topicPlaceholder} autocomplete="off" dir="auto" onInput={type('topic')} />
      </label>
      <button type="submit" class="button button-main" disabled={(name ?? topic) === undefined || name?.trim() === ''}>{t.save}</button>
    </form>
  )
}

interface SettingProps<Value> {
  label: string
  value: Value
  options: readonly (readonly [Value, string])[]
  change: (value: Value) => Promise<void>
}

// Setting applies a choice at once. It returns to the room's value if the change fails or is cancelled.
function Setting<Value extends string | number>({ label, value, options, change }: SettingProps<Value>) {
  const { attempt } = useOverlay()
  const pending = useSignal<Value | undefined>(undefined)
  const choose = async (index: number) => {
    const chosen = options[index]?.[0] ?? value
    pending.value = chosen
    await attempt(() => change(chosen))
    pending.value = undefined
  }
  return (
    <label class="field">
      <span>{label}</span>
      <select value={pending.value ?? value} onChange={event => { void choose(event.currentTarget.selectedIndex) }}>
        {options.map(([option, text]) => <option key={option} value={option}>{text}</option>)}
      </select>
    </label>
  )
}
