// The moderators' menu in the header: reports, bans, mutes, slow mode and freeze.
import type { TypedChat } from '@madang/chat'
import { useEffect, useState } from 'preact/hooks'
import { useTexts, useUi } from '../../ui/context'
import { IconButton } from '../../ui/icons'
import { useValue } from '../../ui/live'
import { MenuItem } from '../../ui/menu-item'
import { durationOf } from '../../ui/time'
import { moderationTexts } from '../restrict'
import { Reports } from './reports'
import { RestrictedUsers, type RestrictionKind } from './restricted'
import { useRights, type Connected, type Scene } from './scene'
import { useLiveTexts } from './texts'

const slowSeconds = [0, 3, 5, 10, 30, 60, 120]
const reportsEvery = 10_000 // ms; no topic tells of a new report

export function ModeratorTools({ scene }: { scene: Scene }) {
  const { connected } = scene
  return useRights(scene)?.canModerate && connected ? <Shield scene={connected} /> : null
}

function Shield({ scene }: { scene: Connected }) {
  const { overlay } = useUi()
  const own = useLiveTexts()
  const reports = useOpenReports(scene, overlay.dialogs.value.length)
  const open = (event: MouseEvent) => {
    overlay.showPopup(event.currentTarget as Element, own.tools, () => <Tools scene={scene} />)
  }
  return (
    <>
      {reports && (
        <span class="badge open-reports" role="img" aria-label={own.reportCount(reports)} title={own.reports}>
          {reports}
        </span>
      )}
      <IconButton icon="shield" label={own.tools} onClick={open} />
    </>
  )
}

// useOpenReports returns their number, or an empty text. It also counts after each dialog, which may have resolved some.
function useOpenReports(scene: Connected, openDialogs: number): string {
  const [count, setCount] = useState('')
  useEffect(() => {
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
  }, [scene, openDialogs])
  return count
}

function Tools({ scene }: { scene: Connected }) {
  const { room } = scene
  const { overlay } = useUi()
  const t = useTexts()
  const own = useLiveTexts()
  const acts = moderationTexts(t)
  const slowMode = useValue(room, () => room.slowMode)
  const isFrozen = useValue(room, () => room.frozen)
  const showReports = () => overlay.showDialog(own.reports, close => <Reports scene={scene} close={close} />)
  const showRestricted = (kind: RestrictionKind) => {
    void room.moderation[kind].reload().catch(() => {}) // The dialog shows the problem.
    return overlay.showDialog(acts.lists[kind].title, close => (
      <RestrictedUsers room={room} kind={kind} close={close} />
    ))
  }
  const setSlowMode = (event: Event) => {
    const seconds = Number((event.currentTarget as HTMLSelectElement).value)
    void overlay.attempt(() => room.moderation.setSlowMode(seconds))
  }
  const choices = [...new Set([...slowSeconds, slowMode])].sort((a, b) => a - b)
  return (
    <div class="menu live-menu">
      <MenuItem icon="alert" label={own.reports} run={showReports} />
      <MenuItem icon="block" label={acts.lists.bans.title} run={() => showRestricted('bans')} />
      <MenuItem icon="bellOff" label={acts.lists.mutes.title} run={() => showRestricted('mutes')} />
      <MenuItem
        icon="lock"
        label={isFrozen ? acts.unfreeze : acts.freeze}
        run={() => room.moderation.freeze(!isFrozen)}
      />
      <label class="field">
        <span>{acts.slowMode}</span>
        <select value={slowMode} onChange={setSlowMode}>
          {choices.map(seconds => (
            <option key={seconds} value={seconds}>
              {seconds ? durationOf(seconds, t) : acts.off}
            </option>
          ))}
        </select>
      </label>
    </div>
  )
}
