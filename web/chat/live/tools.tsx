// The moderators' menu in the header: reports, slow mode and freeze.
import { useTexts, useUi } from '../../ui/context'
import { IconButton } from '../../ui/icons'
import { useValue } from '../../ui/live'
import { MenuItem } from '../../ui/menu-item'
import { durationOf } from '../../ui/time'
import { moderationTexts } from '../restrict'
import { Reports } from './reports'
import { useRights, type Connected, type Scene } from './scene'
import { useLiveTexts } from './texts'

const slowSeconds = [0, 3, 5, 10, 30, 60, 120]

export function ModeratorTools({ scene }: { scene: Scene }) {
  const { overlay } = useUi()
  const own = useLiveTexts()
  const { connected } = scene
  if (!useRights(scene)?.canModerate || !connected) return null
  const open = (event: MouseEvent) => {
    overlay.showPopup(event.currentTarget as Element, own.tools, () => <Tools scene={connected} />)
  }
  return <IconButton icon="shield" label={own.tools} onClick={open} />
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
  const setSlowMode = (event: Event) => {
    const seconds = Number((event.currentTarget as HTMLSelectElement).value)
    void overlay.attempt(() => room.moderation.setSlowMode(seconds))
  }
  const choices = [...new Set([...slowSeconds, slowMode])].sort((a, b) => a - b)
  return (
    <div class="menu live-menu">
      <MenuItem icon="alert" label={own.reports} run={showReports} />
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
