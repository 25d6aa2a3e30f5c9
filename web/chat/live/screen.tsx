// The live chat: a header, the rows, and the field below them. Each has a fixed height, so no state moves a row.
import { useLayoutEffect, useRef } from 'preact/hooks'
import { useTexts } from '../../ui/context'
import { Icon } from '../../ui/icons'
import { useValue } from '../../ui/live'
import type { Aiming } from './aiming'
import { Cheers } from './cheers'
import type { Draft } from './draft'
import { Feed, OverlayFeed } from './feed'
import { Foot } from './foot'
import { Pinned } from './pinned'
import type { Scene } from './scene'
import { useLiveTexts } from './texts'
import { ModeratorTools } from './tools'

const seekDistance = 3000 // ms; a recording that plays on moves less between two updates

interface Props {
  scene: Scene
  draft: Draft
  at: number | undefined
  isOverlay: boolean
  onLogin: (() => void) | undefined
}

export function LiveScreen({ scene, draft, at, isOverlay, onLogin }: Props) {
  const own = useLiveTexts()
  const isReplay = Number.isFinite(at)
  const title = isReplay ? own.replay : own.title
  const aiming = useRef<Aiming>(null)
  const release = () => aiming.current?.release()
  const lastAt = useRef(at)
  useLayoutEffect(() => {
    if (Math.abs((at ?? 0) - (lastAt.current ?? 0)) > seekDistance) release()
    lastAt.current = at
  }, [at])
  if (isOverlay) {
    return (
      <section class="live-overlay" aria-label={title}>
        <OverlayFeed feed={scene.feed} />
      </section>
    )
  }
  return (
    <section class="live" aria-label={title}>
      <div class="live-head">
        <b>{title}</b>
        {!isReplay && <Viewers scene={scene} />}
        <ModeratorTools scene={scene} />
      </div>
      <div class="live-body">
        {!isReplay && <Pinned scene={scene} />}
        <Feed scene={scene} aiming={aiming} />
        {!isReplay && <Cheers room={scene.room} />}
      </div>
      <Foot scene={scene} draft={draft} isReplay={isReplay} onLogin={onLogin} onSend={release} />
    </section>
  )
}

function Viewers({ scene }: { scene: Scene }) {
  const room = scene.cdnRoom ?? scene.room
  const own = useLiveTexts()
  const count = useValue(room, () => room.viewers).toLocaleString(useTexts().locale)
  const isOutdated = useValue(scene.feed, () => !!scene.feed.ban) // A banned viewer receives no new count.
  if (room.viewers === 0 || isOutdated) return null
  const label = own.viewers(count, room.viewers)
  return (
    <span class="viewers" role="img" aria-label={label} title={label}>
      <Icon name="people" />
      {count}
    </span>
  )
}
