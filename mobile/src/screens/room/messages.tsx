// The list of a room's messages.

import type { Message, Room, User } from '@madang/chat'
import { isInside } from '@madang/chat/display'
import { useChat, useFeed } from '@madang/chat/react'
import { useContext, useEffect, useImperativeHandle, useMemo, useRef, useState, type Ref } from 'react'
import { ActivityIndicator, FlatList, Platform, Pressable, ScrollView, StyleSheet, View, type ViewToken } from 'react-native'
import { useIsInForeground } from '../../session/context'
import { useBlocked } from '../blocked'
import { useTexts, useTheme } from '../look'
import { Badge, Button, Icon, Label, layout, nativeLabel, target } from '../parts/basics'
import { CoveredContext, useOverlay } from '../parts/overlay'
import { Failure, Notice, Spinner } from '../parts/rows'
import { useStable } from '../parts/stable'
import { summaryOf, textOf } from '../words'
import type { Intent, RenderMessage, Scene } from './context'
import { Viewer } from './files'
import { itemsOf, type Item } from './items'
import { MessageMenu } from './message-menu'
import { MessageRow } from './message-row'
import { firstUnreadOf, useReadMark, useUnreadLine } from './reading'
import { nearEnd, usePlace, useScrolling } from './scrolling'

export interface MessagesHandle {
  toNewest: () => void
}

interface Props {
  room: Room
  ref: Ref<MessagesHandle>
  renderMessage: RenderMessage | undefined
  onIntent: (intent: Intent) => void
  onPerson: (user: User) => void
  onRetry: () => void
}

export function Messages({ room, ref, renderMessage, onIntent, onPerson, onRetry }: Props) {
  const theme = useTheme()
  const t = useTexts()
  const chat = useChat()
  const { attempt, show } = useOverlay()
  const source = chat.room(room.id)
  const feed = useFeed(source.timeline)
  const allBlocked = useBlocked()
  const blocked = room.peer ? undefined : allBlocked
  const { messages, hasOlder, hasNewer } = feed
  const isOnline = chat.status === 'online'
  const isCovered = useContext(CoveredContext)
  const isShown = useIsInForeground() && !isCovered

  const line = useUnreadLine(room, isShown, isOnline && feed.status === 'ready')
  const firstUnread = firstUnreadOf(feed, line, chat.me.id)
  const items = useMemo(() => itemsOf(messages, firstUnread?.key), [messages, firstUnread?.key])
  const bySeq = useMemo(() => new Map(messages.map(message => [message.seq, message])), [messages])
  const { listProps, isNearEnd, marked, jumpTo, jumpNear, toNewest } = useScrolling(source.timeline, items)
  const isAtEnd = isNearEnd && !hasNewer
  const [viewed, setViewed] = useState<{ key: string; index: number }>()
  const viewedMessage = viewed && messages.find(({ key, deleted }) => key === viewed.key && !deleted)
  useReadMark(room, feed, isShown && isAtEnd && !viewedMessage)
  useImperativeHandle(ref, () => ({ toNewest }), [toNewest])

  // A former member may have lost access, as after a ban. A new member has gained it.
  const isMember = isInside(room)
  const wasMember = useRef(isMember)
  useEffect(() => {
    if (isMember === wasMember.current) return
    wasMember.current = isMember
    if (!isMember || feed.status === 'failed') onRetry()
  })

  const [oldestSeen, setOldestSeen] = useState<number>() // seq of the highest row that has been on the screen
  const keepPlace = usePlace(source.timeline, isAtEnd)
  const onViewable = useStable(({ viewableItems }: { viewableItems: ViewToken<Item>[] }) => {
    keepPlace(viewableItems.find(({ item }) => item.message.seq !== undefined)?.item.message.seq)
    const top = viewableItems.at(-1)?.item.message.seq
    if (top !== undefined && top < (oldestSeen ?? Infinity)) setOldestSeen(top)
  })
  const lineSeq = firstUnread?.seq ?? Infinity
  const isLineAbove = oldestSeen !== undefined && lineSeq < oldestSeen

  const showPerson = useStable(onPerson)
  const showMenu = useStable(({ key, from }: Message) => {
    show(t.messageActions, <MessageMenu room={source} messageKey={key} isHidden={blocked?.has(from.id) === true} onIntent={onIntent} />)
  })
  const scene = useMemo((): Scene => (
    { chat, room: source, blocked, showMenu, showPerson, jumpTo, renderMessage, showPicture: ({ key }, index) => { setViewed({ key, index }) } }
  ), [chat, source, blocked, showMenu, showPerson, jumpTo, renderMessage])

  const renderItem = ({ item }: { item: Item }) => {
    const { replyTo, key } = item.message
    return <MessageRow {...item} scene={scene} quoted={replyTo === undefined ? undefined : bySeq.get(replyTo)} isMarked={key === marked} />
  }

  if (feed.status === 'failed') return <><Failure problem={feed.problem} retry={onRetry} /><Unsent room={room} /></>
  if (items.length === 0) {
    if (chat.status === 'offline') return <Notice hint={t.loadsWhenOnline} />
    return feed.status === 'ready' && isOnline ? <Notice title={t.noMessages} hint={t.noMessagesHint} /> : <Spinner />
  }
  return (
    <>
      <FlatList
        {...listProps} inverted role="log" aria-label={t.messages} data={items} keyExtractor={item => item.message.key} renderItem={renderItem}
        initialNumToRender={8} windowSize={9} scrollEventThrottle={50} contentContainerStyle={styles.content}
        maintainVisibleContentPosition={{ minIndexForVisible: 0, autoscrollToTopThreshold: hasNewer ? undefined : nearEnd }}
        keyboardShouldPersistTaps="handled" keyboardDismissMode={Platform.OS === 'web' ? 'none' : 'on-drag'} onViewableItemsChanged={onViewable}
        onEndReached={() => { if (hasOlder) attempt(() => feed.older()) }} onEndReachedThreshold={1}
        onStartReached={() => { if (hasNewer) attempt(() => feed.newer()) }} onStartReachedThreshold={1}
        ListFooterComponent={hasOlder && isOnline ? <ActivityIndicator aria-label={t.loading} color={theme.secondaryText} style={styles.older} /> : null}
      />
      {isLineAbove && (
        <Pressable role="button" onPress={() => { jumpNear(lineSeq) }} style={[layout.line, styles.toUnread, { backgroundColor: theme.accent }]}>
          <Icon name="send" size={18} color={theme.onAccent} />
          <Label kind="note" color={theme.onAccent}>{t.toFirstUnread}</Label>
        </Pressable>
      )}
      {!isAtEnd && (
        <Pressable role="button" aria-label={nativeLabel(t.toNewest)} onPress={toNewest} style={[styles.toNewest, { backgroundColor: theme.bubble }]}>
          <Icon name="down" label={t.toNewest} color={theme.onBubble} />
          {room.unread > 0 && <View style={styles.badge}><Badge label={t.unread(room.unread)}>{room.unread}</Badge></View>}
        </Pressable>
      )}
      {viewed && viewedMessage && <Viewer message={viewedMessage} first={viewed.index} onClose={() => { setViewed(undefined) }} />}
    </>
  )
}

/** Unsent lists the user's unsent messages in a room that they can no longer read. */
function Unsent({ room }: { room: Room }) {
  const t = useTexts()
  const unsent = room.messages.filter(({ seq }) => seq === undefined)
  return (
    <ScrollView style={styles.unsent}>
      {unsent.map(message => (
        <View key={message.key} style={[layout.line, styles.unsentRow]}>
          <View style={layout.fill}>
            <Label selectable>{textOf(message) || summaryOf(message, t)}</Label>
            <Label kind="note">{t.refused}</Label>
          </View>
          <Button title={t.discard} kind="link" onPress={() => { room.discard(message) }} />
        </View>
      ))}
    </ScrollView>
  )
}

const floating = { position: 'absolute', minHeight: target, borderRadius: target / 2, boxShadow: '0 1px 6px rgba(0, 0, 0, 0.25)' } as const

const styles = StyleSheet.create({
  content: { paddingVertical: 8 },
  unsent: { flexGrow: 0 },
  unsentRow: { paddingHorizontal: 16, paddingVertical: 8 },
  older: { padding: 12 },
  toUnread: { ...floating, top: 8, alignSelf: 'center', paddingLeft: 14, paddingRight: 18 },
  toNewest: { ...floating, right: 12, bottom: 12, width: target, alignItems: 'center', justifyContent: 'center' },
  badge: { position: 'absolute', top: -10 },
})
