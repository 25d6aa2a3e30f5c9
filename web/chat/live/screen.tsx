// The live chat: a header, the rows, and the field below them. Each has a fixed height, so no state moves a row.
import { useTexts } from '../../ui/context'
import { Icon } from '../../ui/icons'
import { useValue } from '../../ui/live'
import { Cheers } from './cheers'
import { Feed } from './feed'
import { Foot } from './foot'
import { Pinned } from './pinned'
import type { Scene } from './scene'
import { useLiveTexts } from './texts'
import { ModeratorTools } from './tools'

interface Props {
  scene: Scene
  isReplay: boolean
  onLogin: (() => void) | undefined
}

export function LiveScreen({ scene, isReplay, onLogin }: Props) {
  const own = useLiveTexts()
  const title = isReplay ? own.replay : own.title
  return (
    <section class="live" aria-label={title}>
      <div class="live-head">
        <b>{title}</b>
        {!isReplay && <Viewers scene={scene} />}
        <ModeratorTools scene={scene} />
      </div>
      <div class="live-body">
        {!isReplay && <Pinned scene={scene} />}
        <Feed scene={scene} />
        {!isReplay && <Cheers room={scene.room} />}
      </div>
      <Foot scene={scene} isReplay={isReplay} onLogin={onLogin} />
    </section>
  )
}

function Viewers({ scene }: { scene: Scene }) {
  const room = scene.cdnRoom ?? scene.room
  const own = useLiveTexts()
  const count = useValue(room, () => room.viewers).toLocaleString(useTexts().locale)
  if (room.viewers === 0) return null
  return (
    <span class="viewers" role="img" aria-label={own.viewers(count)} title={own.viewers(count)}>
      <Icon name="people" />
      {count}
    </span>
  )
}
