import type { Chat, Room } from '@madang/chat'
import { countsOf, isClosed } from '@madang/chat/display'
import { memo } from 'react'
import { I18nManager, Pressable, StyleSheet, View } from 'react-native'
import { useDraft } from './drafts'
import { useTexts, useTheme } from './look'
import { RoomAvatar } from './parts/avatar'
import { asPicture, Badge, Icon, Label, layout, nativeLabel, target } from './parts/basics'
import { useOverlay } from './parts/overlay'
import { isSilent, RoomMenu } from './room-actions'
import { lastLineOf, oneLine, subjectOf, titleOf, whenOf } from './words'

/** Line is a room with its place in the list. */
export interface Line {
  room: Room
  /** The room stands below its parent. */
  isNested?: boolean
  /** Set for a parent. */
  onFold?: (room: string, isOn: boolean) => void
  /** The children of a folded parent. */
  folded?: readonly Room[]
}

interface Props extends Line {
  chat: Chat
  parentName: string | undefined
  /** The row shows another time when the day changes. */
  today: number
  blocked: ReadonlySet<string>
  onOpen: (room: string) => void
}

export const RoomRow = memo(function RoomRow({ chat, room, isNested, onFold, folded, parentName, blocked, onOpen }: Props) {
  const theme = useTheme()
  const t = useTexts()
  const { show } = useOverlay()
  const me = chat.me.id
  const draft = oneLine(useDraft(chat, room.id))
  const { last, members = 0 } = room
  const counted = [room, ...folded ?? []]
  const { unread, mentions, markedUnread, notifiesUnread, notifiesMentions } = countsOf(counted)
  const title = titleOf(room, me, t)
  const subject = parentName ?? subjectOf(room)
  const line = draft || lastLineOf(room, me, last !== undefined && blocked.has(last.from.id), t)
  const when = last ? whenOf(last.at, t) : ''
  const isPinned = room.pinnedAt !== undefined
  const label = [
    title, subject, isClosed(room) && t.isClosed, unread > 0 && t.unread(unread), mentions > 0 && t.mentioned, markedUnread && t.markedUnread,
    isSilent(room) && t.isMuted, isPinned && t.isPinned, draft ? `${t.draft} ${draft}` : line, when,
  ].filter(Boolean).join(', ')
  const showMenu = () => { show(t.optionsOf(title), <RoomMenu room={room} title={title} counted={counted} />) }
  const row = (
    <Pressable
      role="button" aria-label={nativeLabel(label)} onPress={() => { onOpen(room.id) }} onLongPress={showMenu}
      accessibilityActions={[{ name: 'longpress', label: t.optionsOf(title) }]} onAccessibilityAction={showMenu}
      style={({ pressed }) => [styles.row, onFold && styles.parent, isNested && [styles.child, { borderColor: theme.line }], pressed && { backgroundColor: theme.surface }]}
    >
      {!isNested && <RoomAvatar room={room} me={me} size={52} />}
      <View style={styles.lines}>
        <View style={layout.line}>
          <Label kind="name" numberOfLines={1} style={layout.shrink}>{title}</Label>
          {!room.peer && !isNested && members > 1 && <Label kind="note" {...asPicture(t.members(members))}>{members}</Label>}
          {isClosed(room) && <Label kind="small">{t.isClosed}</Label>}
          {isPinned && <Icon name="pin" label={t.isPinned} size={16} color={theme.secondaryText} />}
          {isSilent(room) && <Icon name="bellOff" label={t.isMuted} size={16} color={theme.secondaryText} />}
          <Label kind="small" style={styles.time}>{when}</Label>
        </View>
        {subject && !isNested ? <Label kind="note" color={theme.text} numberOfLines={1}>{subject}</Label> : null}
        <View style={layout.line}>
          <Label kind="note" numberOfLines={1} style={layout.fill}>
            {draft ? <Label kind="note" color={theme.danger}>{t.draft} </Label> : null}
            {line || ' '}
          </Label>
          {mentions > 0 && <Badge label={t.mentioned} isQuiet={!notifiesMentions}>@</Badge>}
          {(unread > 0 || markedUnread) && <Badge label={unread > 0 ? t.unread(unread) : t.markedUnread} isQuiet={unread > 0 ? !notifiesUnread : !notifiesMentions}>{unread}</Badge>}
        </View>
      </View>
    </Pressable>
  )
  if (!onFold) return row
  return (
    <View style={styles.pair}>
      {row}
      <Pressable role="button" aria-label={t.roomsIn(title)} aria-expanded={!folded} onPress={() => { onFold(room.id, !folded) }} style={styles.fold}>
        <View style={!folded && styles.turned}><Icon name="chevron" size={18} color={theme.secondaryText} /></View>
      </Pressable>
    </View>
  )
})

const styles = StyleSheet.create({
  row: { flexDirection: 'row', alignItems: 'center', gap: 12, paddingHorizontal: 16, paddingVertical: 10 },
  pair: { flexDirection: 'row' },
  parent: { flex: 1, paddingEnd: 0 },
  fold: { width: target, alignItems: 'center', justifyContent: 'center' },
  turned: { transform: [{ rotate: I18nManager.isRTL ? '-90deg' : '90deg' }] },
  child: { marginStart: 41, paddingVertical: 6, borderStartWidth: 2 },
  lines: { flex: 1, gap: 2 },
  time: { marginLeft: 'auto', flexShrink: 0 },
})
