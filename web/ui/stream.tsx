// The cursor and the Stop button of a message that grows, or why it has ended early.
import { canStop } from '@madang/chat/display'
import { useTexts } from './context'
import type { RowProps } from './row-props'

export function StreamState({ message, quoted, actions }: Pick<RowProps, 'message' | 'quoted' | 'actions'>) {
  const t = useTexts()
  const { stream } = message
  const { room, me, canModerate, isPlain, ui } = actions
  if (!stream || stream === 'done') return null
  if (stream !== 'open') return <span class="edited">{t[stream]}</span>
  return (
    <>
      <span class="cursor" />
      {(canModerate || isPlain === true || canStop(room, message, quoted, me)) && (
        <button type="button" class="link" onClick={() => void ui.overlay.attempt(() => room.stopStream(message))}>
          {t.stop}
        </button>
      )}
    </>
  )
}
