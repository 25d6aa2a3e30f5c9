import type { Chat, Room } from '@madang/chat'
import { isClosed } from '@madang/chat/display'
import { memo } from 'react'
import { Pressable, StyleSheet, View } from 'react-native'
import { useDraft } from './drafts'
import { useTexts, useTheme } from './look'
import { RoomAvatar } from './parts/avatar'
import { asPicture, Badge, Icon, Label, layout, nativeLabel } from './parts/basics'
import { useOverlay } from './parts/overlay'
import { isSilent, RoomMenu } from './room-actions'
import { lastLineOf, oneLine, subjectOf, titleOf, whenOf } from './words'

interface Props {
  chat: Chat
  room: Room
  /** The row shows another time when the day changes. */
  today: number
  blocked: ReadonlySet<string>
  onOpen: (room: string) => void
}

export const RoomRow = memo(function RoomRow({ chat, room, blocked, onOpen }: Props) {
  const theme = useTheme()
  const t = useTexts()
  const { show } = useOverlay()
  const me = chat.me.id
  const draft = oneLine(useDraft(chat, room.id))
  const { unread, mentions, markedUnread, last, members = 0 } = room
  const title = titleOf(room, me, t)
  const subject = subjectOf(room)
  const line = draft || lastLineOf(room, me, last !== undefined && blocked.has(last.from.id), t)
  const when = last ? whenOf(last.at, t) : ''
  const isPinned = room.pinnedAt !== undefined
  const label = [
    title, subject, isClosed(room) && t.isClosed, unread > 0 && t.unread(unread), mentions > 0 && t.mentioned, markedUnread && t.markedUnread,
    isSilent(room) && t.isMuted, isPinned && t.isPinned, draft ? `${t.draft} ${draft}` : line, when,
  ].filter(Boolean).join(', ')
  const showMenu = () => { show(t.optionsOf(title), <RoomMenu room={room} title={title} />) }
  return (
    <Pressable
      role="button" aria-label={nativeLabel(label)} onPress={() => { onOpen(room.id) }} onLongPress={showMenu}
      accessibilityActions={[{ name: 'longpress', label: t.optionsOf(title) }]} onAccessibilityAction={showMenu}
      style={({ pressed }) => [styles.row, pressed && { backgroundColor: theme.surface }]}
    >
      <RoomAvatar room={room} me={me} size={52} />
      <View style={styles.lines}>
        <View style={layout.line}>
          <Label kind="name" numberOfLines={1} style={layout.shrink}>{title}</Label>
          {!room.peer && members > 1 && <Label kind="note" {...asPicture(t.members(members))}>{members}</Label>}
          {isClosed(room) && <Label kind="small">{t.isClosed}</Label>}
          {isPinned && <Icon name="pin" label={t.isPinned} size={16} color={theme.secondaryText} />}
          {isSilent(room) && <Icon name="bellOff" label={t.isMuted} size={16} color={theme.secondaryText} />}
          <Label kind="small" style={styles.time}>{when}</Label>
        </View>
        {subject ? <Label kind="note" color={theme.text} numberOfLines={1}>{subject}</Label> : null}
        <View style={layout.line}>
          <Label kind="note" numberOfLines={1} style={layout.fill}>
            {draft ? <Label kind="note" color={theme.danger}>{t.draft} </Label> : null}
            {line || ' '}
          </Label>
          {mentions > 0 && <Badge label={t.mentioned} isQuiet={room.notify === 'none'}>@</Badge>}
          {(unread > 0 || markedUnread) && <Badge label={unread > 0 ? t.unread(unread) : t.markedUnread} isQuiet={room.notify !== 'all'}>{unread}</Badge>}
        </View>
      </View>
    </Pressable>
  )
})

const styles = StyleSheet.create({
  row: { flexDirection: 'row', alignItems: 'center', gap: 12, paddingHorizontal: 16, paddingVertical: 10 },
  lines: { flex: 1, gap: 2 },
  time: { marginLeft: 'auto', flexShrink: 0 },
})
