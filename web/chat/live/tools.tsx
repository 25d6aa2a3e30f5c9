// The moderators' menu in the header: reports, bans, mutes, and the settings that slow down or stop writers.
import type { TypedChat } from '@madang/chat'
import { useEffect, useState } from 'preact/hooks'
import { useTexts, useUi } from '../../ui/context'
import { read } from '../../ui/form'
import { IconButton } from '../../ui/icons'
import { useValue } from '../../ui/live'
import { MenuItem } from '../../ui/menu-item'
import { durationOf } from '../../ui/time'
import { DialogForm } from '../dialog-form'
import { moderationTexts, TimeChoice } from '../restrict'
import { Reports } from './reports'
import { RestrictedUsers, type RestrictionKind } from './restricted'
import { useRights, type Connected, type Scene } from './scene'
import { useLiveTexts } from './texts'

const slowSeconds = [0, 3, 5, 10, 30, 60, 120]
const minLevels = [0, 1, 2, 3, 5, 10, 20, 50, 100]
const clearSeconds = [60, 300, 900, 3600]
const reportsEvery = 10_000 // ms; no topic tells of a new report

export function ModeratorTools({ scene }: { scene: Scene }) {
  const { connected } = scene
  return useRights(scene)?.canModerate && connected ? <Shield scene={connected} /> : null
}

function Shield({ scene }: { scene: Connected }) {
  const { overlay } = useUi()
  const own = useLiveTexts()
  const reports = useOpenReports(scene, overlay.dialogs.value.length > 0)
  const open = (event: MouseEvent) => {
    overlay.showPopup(event.currentTarget as Element, own.tools, () => <Tools scene={scene} />)
  }
  return (
    <>
      {reports && (
        <span
          class="badge open-reports"
          role="img"
          aria-label={own.reportCount(reports, parseInt(reports))}
          title={own.reports}
        >
          {reports}
        </span>
      )}
      <IconButton icon="shield" label={own.tools} onClick={open} />
    </>
  )
}

// useOpenReports returns their number, or an empty text. It counts again after a dialog, which may have resolved some.
function useOpenReports(scene: Connected, hasDialog: boolean): string {
  const [count, setCount] = useState('')
  useEffect(() => {
    if (hasDialog) return undefined
    const chat: TypedChat = scene.chat
    let timer: ReturnType<typeof setTimeout> | undefined
    let isWanted = true
    const load = async () => {
      const page = await chat.call('reports.list', { room: scene.room.id, limit: 9 }).catch(() => undefined)
      if (!isWanted) return
      if (page) setCount(page.reports.length > 0 ? `${page.reports.length}${page.more ? '+' : ''}` : '')
      timer = setTimeout(() => void load(), reportsEvery)
    }
    void load()
    return () => {
      isWanted = false
      clearTimeout(timer)
    }
  }, [scene, hasDialog])
  return count
}

function Tools({ scene }: { scene: Connected }) {
  const { room } = scene
  const { overlay } = useUi()
  const t = useTexts()
  const own = useLiveTexts()
  const acts = moderationTexts(t)
  const slowMode = useValue(room, () => room.slowMode)
  const minLevel = useValue(room, () => room.minLevel)
  const noRepeats = useValue(room, () => room.noRepeats)
  const isFrozen = useValue(room, () => room.frozen)
  const isOnHold = useValue(room, () => room.onHold)
  const showReports = () => overlay.showDialog(own.reports, close => <Reports scene={scene} close={close} />)
  const showRestricted = (kind: RestrictionKind) => {
    void room.moderation[kind].reload().catch(() => {}) // The dialog shows the problem.
    return overlay.showDialog(acts.lists[kind].title, close => (
      <RestrictedUsers room={room} kind={kind} close={close} />
    ))
  }
  const showClear = () => overlay.showDialog(own.clear, close => <Clear scene={scene} close={close} />)
  return (
    <div class="menu live-menu">
      <MenuItem icon="alert" label={own.reports} run={showReports} />
      <MenuItem icon="block" label={acts.lists.bans.title} run={() => showRestricted('bans')} />
      <MenuItem icon="bellOff" label={acts.lists.mutes.title} run={() => showRestricted('mutes')} />
      <Setting
        label={acts.slowMode}
        value={slowMode}
        choices={slowSeconds}
        nameOf={seconds => (seconds ? durationOf(seconds, t) : acts.off)}
        change={seconds => room.moderation.setSlowMode(seconds)}
      />
      <Setting
        label={own.minLevel}
        value={minLevel}
        choices={minLevels}
        nameOf={level => (level ? own.minLevelOn(String(level)) : own.everyone)}
        change={level => room.moderation.setMinLevel(level)}
      />
      <MenuItem
        icon="copy"
        label={noRepeats ? own.allowRepeats : own.refuseRepeats}
        run={() => room.moderation.setNoRepeats(!noRepeats)}
      />
      <MenuItem
        icon="lock"
        label={isFrozen ? acts.unfreeze : acts.freeze}
        run={() => room.moderation.freeze(!isFrozen)}
      />
      {!isOnHold && <MenuItem icon="trash" label={own.clear} run={showClear} isDanger />}
    </div>
  )
}

interface SettingProps {
  label: string
  value: number
  choices: number[]
  nameOf: (value: number) => string
  change: (value: number) => Promise<void>
}

// Setting also offers the current value, which a backend may have chosen.
function Setting({ label, value, choices, nameOf, change }: SettingProps) {
  const { attempt } = useUi().overlay
  return (
    <label class="field">
      <span>{label}</span>
      <select value={value} onChange={({ currentTarget }) => void attempt(() => change(Number(currentTarget.value)))}>
        {[...new Set([...choices, value])]
          .sort((a, b) => a - b)
          .map(choice => (
            <option key={choice} value={choice}>
              {nameOf(choice)}
            </option>
          ))}
      </select>
    </label>
  )
}

function Clear({ scene: { room }, close }: { scene: Connected; close: () => void }) {
  const own = useLiveTexts()
  const acts = moderationTexts(useTexts())
  const submit = (form: HTMLFormElement) => room.moderation.clear(Number(read(form, 'seconds')))
  return (
    <DialogForm title={own.clear} action={own.clear} submit={submit} close={close} isDanger>
      <p>{own.clearEffect}</p>
      <TimeChoice name="seconds" label={acts.deleteRecent} times={clearSeconds} first={300} />
    </DialogForm>
  )
}
