// The Stop button of a message that grows.
import type { Message } from '@madang/chat'
import { canStop, rightsOf } from '@madang/chat/display'
import { useSnapshot } from '@madang/chat/react'
import { Pressable } from 'react-native'
import { useTexts, useTheme } from '../look'
import { Label } from '../parts/basics'
import { useOverlay } from '../parts/overlay'
import type { Scene } from './context'

export function Stop({ message, quoted, scene }: { message: Message; quoted: Message | undefined; scene: Scene }) {
  const theme = useTheme()
  const t = useTexts()
  const { attempt } = useOverlay()
  const { chat, room } = scene
  const { canModerate } = rightsOf(useSnapshot(room), useSnapshot(chat.rules))
  if (!canModerate && !canStop(room, message, quoted, chat.me.id)) return null
  const stop = () => {
    attempt(() => room.stopStream(message))
  }
  return (
    <Pressable role="button" aria-label={t.stop} onPress={stop} hitSlop={12}>
      <Label color={theme.accent}>{t.stop}</Label>
    </Pressable>
  )
}
