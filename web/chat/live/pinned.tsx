// The newest pinned message. It lies above the rows, so it moves none of them.
import type { Message } from '@madang/chat'
import { useEffect, useState } from 'preact/hooks'
import { useTexts, useUi } from '../../ui/context'
import { IconButton } from '../../ui/icons'
import { useValue } from '../../ui/live'
import { showMenu } from './menu'
import { Line } from './row'
import type { Scene } from './scene'
import { useLiveTexts } from './texts'

export function Pinned({ scene }: { scene: Scene }) {
  const { chat, room, feed } = scene
  const ui = useUi()
  const t = useTexts()
  const own = useLiveTexts()
  const isBanned = useValue(feed, () => !!feed.ban) // A banned viewer would not learn that the pin is deleted.
  const newest = useValue(room, () => room.pinned[0])
  const seq = isBanned ? undefined : newest
  const isOnline = useValue(chat, () => chat.status === 'online')
  const [message, setMessage] = useState<Message>()
  const [revisions, setRevisions] = useState(0)
  useEffect(
    () =>
      room.on('revised', revised => {
        if (revised === seq) setRevisions(count => count + 1)
      }),
    [room, seq],
  )
  useEffect(() => {
    if (seq === undefined || !isOnline) return undefined
    let isWanted = true
    const show = (found?: Message) => {
      if (isWanted) setMessage(found)
    }
    feed.message(seq).then(show, () => {
      show()
    })
    return () => {
      isWanted = false
    }
  }, [feed, seq, revisions, isOnline])
  const isExpired = useValue(feed, () => (message?.expiresAt ?? Infinity) <= chat.now())
  if (!message || message.seq !== seq || message.deleted || isExpired) return null
  const open = (event: MouseEvent) => {
    showMenu(ui, scene, message, event.currentTarget as Element)
  }
  return (
    <div class="pinned">
      <IconButton icon="pin" label={own.pinned} onClick={open} />
      <p class="said" tabIndex={0}>
        <Line message={message} t={t} own={own} isPlain isWhole />
      </p>
    </div>
  )
}
