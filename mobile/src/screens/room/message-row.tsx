// One row of a room: the lines above a message, its writer, its bubble, and its state beside the bubble.

import type { Message } from '@madang/chat'
import { isService } from '@madang/chat/display'
import { useSnapshot } from '@madang/chat/react'
import { memo } from 'react'
import { Pressable, StyleSheet, View } from 'react-native'
import { useLanguage, useTexts, useTheme } from '../look'
import { Avatar } from '../parts/avatar'
import { Icon, IconButton, Label, layout, nativeLabel } from '../parts/basics'
import { cut, explain, longestText, nameOf, sentenceOf } from '../words'
import { Bubble } from './bubble'
import type { Scene } from './context'
import { useFolded } from './folding'
import type { Item } from './items'
import { Stop } from './stop'

interface Props extends Item {
  scene: Scene
  quoted: Message | undefined
  /** The list has just jumped to this row. */
  isMarked: boolean
}

export const MessageRow = memo(function MessageRow(props: Props) {
  const theme = useTheme()
  const t = useTexts()
  const { message, startsDay, startsUnread, isMarked } = props
  const rule = <View style={[styles.rule, { backgroundColor: theme.accent }]} />
  return (
    <View>
      {startsDay && <View style={[styles.day, { backgroundColor: theme.bubble }]}><Label kind="small">{t.longDate(new Date(message.at))}</Label></View>}
      {startsUnread && <View style={[layout.line, styles.unread]}>{rule}<Label kind="small" color={theme.accent} style={styles.bold}>{t.newMessages}</Label>{rule}</View>}
      <View>
        {isMarked && !message.event && <View style={[StyleSheet.absoluteFill, styles.mark, { backgroundColor: theme.accent }]} />}
        {message.event ? <Event {...props} /> : <Written {...props} />}
      </View>
    </View>
  )
})

function Event({ message, others, scene }: Props) {
  const { managed } = useSnapshot(scene.room)
  const theme = useTheme()
  const t = useTexts()
  const text = message.event?.type === 'announced' ? message.event.text : undefined
  const [shown, showMore] = useFolded(cut(text ?? '', longestText), theme.accent)
  if (text === undefined) return <Label kind="small" style={styles.event}>{sentenceOf(message, others, t, managed)}</Label>
  return (
    <View style={[styles.announcement, { backgroundColor: theme.bubble }]}>
      <Icon name="megaphone" color={theme.accent} />
      <View style={layout.fill}>
        <Label kind="small">{t.announcement} · {nameOf(message.from, t)}</Label>
        <Label color={theme.onBubble}>{shown}</Label>
        {showMore}
      </View>
    </View>
  )
}

function Written({ message, scene, quoted, startsGroup, hasTime }: Props) {
  const theme = useTheme()
  const t = useTexts()
  const { from } = message
  const isMine = from.id === scene.chat.me.id
  const isBlocked = scene.blocked?.has(from.id) === true
  const name = nameOf(from, t)
  const bubble = <Bubble message={message} scene={scene} quoted={quoted} isMine={isMine} isBlocked={isBlocked} startsGroup={startsGroup} />
  const isPlain = !scene.renderMessage || message.deleted || isBlocked
  return (
    <View style={[styles.row, startsGroup && styles.firstRow]}>
      {!isMine && (
        <View style={styles.gutter}>
          {startsGroup && (
            <Pressable role="button" aria-label={nativeLabel(t.optionsOf(name))} onPress={() => { scene.showPerson(from) }} style={styles.writer}>
              <Avatar user={{ ...from, name }} label={t.optionsOf(name)} size={36} />
            </Pressable>
          )}
        </View>
      )}
      <View style={[styles.column, isMine && styles.ownColumn]}>
        {!isMine && startsGroup && (!scene.room.peer || isService(from)) && <Label kind="small" numberOfLines={1} style={styles.bold}>{name}</Label>}
        <View style={[styles.beside, isMine && styles.ownBeside]}>
          {isPlain ? bubble : scene.renderMessage?.(message, bubble)}
          <State message={message} scene={scene} isMine={isMine} hasTime={hasTime} />
        </View>
        {message.stream === 'open' && <Stop message={message} quoted={quoted} scene={scene} />}
        {message.problem && <Label kind="small" color={theme.danger}>{explain(message.problem, t)}</Label>}
        {message.reactions.length > 0 && <Reactions message={message} scene={scene} isMine={isMine} />}
      </View>
    </View>
  )
}

function State({ message, scene, isMine, hasTime }: { message: Message; scene: Scene; isMine: boolean; hasTime: boolean }) {
  const theme = useTheme()
  const t = useTexts()
  const { status, unreadCount = 0, edited, deleted, at, stream } = message
  const usesNumbers = useLanguage() === 'ko' // Outside Korea, a bare number reads as a reaction.
  const style = [styles.state, isMine && styles.ownColumn]
  if (status === 'refused') {
    return <View style={style}><IconButton icon="alert" label={t.refused} color={theme.danger} onPress={() => { scene.showMenu(message) }} /></View>
  }
  if (status === 'waiting') return <View accessible role="img" aria-label={t.waiting} style={style}><Icon name="clock" size={16} color={theme.secondaryText} /></View>
  return (
    <View style={style}>
      {!usesNumbers && isMine && !deleted && <Ticks message={message} />}
      {usesNumbers && unreadCount > 0 && !deleted && (
        <View accessible role="img" aria-label={t.unreadBy(unreadCount)}><Label color={theme.accent} style={[styles.tiny, styles.count]}>{unreadCount}</Label></View>
      )}
      {edited && !deleted && <Label kind="small" style={styles.tiny}>{t.edited}</Label>}
      {(stream === 'stopped' || stream === 'interrupted') && <Label kind="small" style={styles.tiny}>{t[stream]}</Label>}
      {hasTime && <Label kind="small" style={styles.tiny}>{t.time(new Date(at))}</Label>}
    </View>
  )
}

/** Ticks are two once a member has read the message, and coloured when all have. Large groups have no receipts. */
function Ticks({ message: { unreadCount = 0, readBy } }: { message: Message }) {
  const theme = useTheme()
  const t = useTexts()
  if (unreadCount + readBy.length === 0) return null
  return (
    <View accessible role="img" aria-label={unreadCount ? t.unreadBy(unreadCount) : t.read}>
      <Icon name={readBy.length ? 'checks' : 'check'} size={14} color={unreadCount ? theme.secondaryText : theme.accent} />
    </View>
  )
}

function Reactions({ message, scene, isMine }: { message: Message; scene: Scene; isMine: boolean }) {
  const theme = useTheme()
  const t = useTexts()
  return (
    <View style={[styles.reactions, isMine && styles.ownReactions]}>
      {message.reactions.map(({ emoji, count, mine }) => (
        <Pressable
          key={emoji} role="checkbox" aria-label={t.reactions(emoji, count)} aria-checked={mine} hitSlop={{ top: 8, bottom: 8 }}
          onPress={() => { scene.room.react(message, emoji, !mine) }}
          style={[styles.reaction, { backgroundColor: theme.bubble, borderColor: mine ? theme.accent : theme.bubble }]}
        >
          <Label kind="note" color={mine ? theme.accent : theme.secondaryText}>{emoji} {count}</Label>
        </Pressable>
      ))}
    </View>
  )
}

const styles = StyleSheet.create({
  day: { alignSelf: 'center', marginTop: 14, marginBottom: 4, paddingHorizontal: 12, paddingVertical: 4, borderRadius: 12 },
  unread: { marginHorizontal: 12, marginTop: 12, marginBottom: 2 },
  rule: { flex: 1, height: 1, opacity: 0.4 },
  bold: { fontWeight: '600' },
  mark: { opacity: 0.15 },
  event: { textAlign: 'center', paddingHorizontal: 24, paddingTop: 6, paddingBottom: 2 },
  announcement: { flexDirection: 'row', gap: 10, marginHorizontal: 12, marginTop: 10, padding: 12, borderRadius: 12 },
  row: { flexDirection: 'row', paddingLeft: 6, paddingRight: 10, paddingVertical: 2 },
  firstRow: { paddingTop: 8 },
  gutter: { width: 46 },
  writer: { position: 'absolute', top: -4, padding: 4 },
  column: { flex: 1, gap: 3, alignItems: 'flex-start' },
  ownColumn: { alignItems: 'flex-end' },
  beside: { maxWidth: '100%', flexDirection: 'row', alignItems: 'flex-end', gap: 5 },
  ownBeside: { maxWidth: '92%', flexDirection: 'row-reverse' },
  state: { minWidth: 52, alignItems: 'flex-start' },
  tiny: { fontSize: 11, lineHeight: 14 },
  count: { fontWeight: '700' },
  reactions: { flexDirection: 'row', flexWrap: 'wrap', gap: 4, paddingBottom: 2 },
  ownReactions: { justifyContent: 'flex-end' },
  reaction: { minWidth: 44, minHeight: 28, paddingHorizontal: 8, borderRadius: 14, borderWidth: 1, alignItems: 'center', justifyContent: 'center' },
})
