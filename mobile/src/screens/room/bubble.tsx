// The content of a message: files, quote, text and link preview.

import type { Message, Room } from '@madang/chat'
import { findMentions, isForwarded, linkCardOf, wholeRoom, type LinkCard } from '@madang/chat/display'
import { useChat } from '@madang/chat/react'
import { useEffect, useState } from 'react'
import { Linking, Pressable, StyleSheet, Text, View } from 'react-native'
import { piecesOf } from '../links'
import { useTexts, useTheme } from '../look'
import { Label, layout, onWeb, target } from '../parts/basics'
import { useOverlay } from '../parts/overlay'
import { cut, longestText, nameOf, summaryOf, textOf } from '../words'
import type { Scene } from './context'
import { Files } from './files'
import { useFolded } from './folding'

const longestTimer = 2 ** 31 - 1 // ms
const onlyEmoji = /^(?:\p{Extended_Pictographic}(?:\ufe0f|\p{Emoji_Modifier}|\u200d\p{Extended_Pictographic})*\s*){1,3}$/u

interface BubbleProps {
  message: Message
  scene: Scene
  /** The quoted message, if it is loaded. */
  quoted: Message | undefined
  isMine: boolean
  isBlocked: boolean
  startsGroup: boolean
}

export function Bubble({ message, scene, quoted, isMine, isBlocked, startsGroup }: BubbleProps) {
  const theme = useTheme()
  const t = useTexts()
  const { attempt } = useOverlay()
  const { deleted, replyTo, files } = message
  const isHidden = deleted || isBlocked
  const own = (textOf(message) ?? '') + (message.stream === 'open' ? ' ▍' : '')
  const standIn = deleted ? t.deletedMessage : isBlocked ? t.blockedMessage : !own && !message.stream && files.length === 0 ? t.unknownMessage : undefined
  const text = standIn ?? cut(own, longestText)
  const hasQuote = replyTo !== undefined && !isHidden
  const isLarge = !hasQuote && text.length < 100 && onlyEmoji.test(text)
  const color = isLarge ? theme.text : isMine ? theme.onOwnBubble : theme.onBubble
  const [shown, showMore] = useFolded(text, color, message.stream === 'open')
  const card = isHidden ? undefined : linkCardOf(message)
  const mentionsAll = message.mentions.includes(wholeRoom.id)
  const showMenu = () => { scene.showMenu(message) }
  const face = [styles.bubble, startsGroup && (isMine ? styles.ownTail : styles.tail), { backgroundColor: isMine ? theme.ownBubble : theme.bubble }]
  return (
    <View style={[styles.parts, isMine && styles.ownParts]}>
      {!isHidden && isForwarded(message) && <Label kind="small" style={styles.standIn}>{t.forwarded}</Label>}
      {!isHidden && files.length > 0 && <Files message={message} scene={scene} />}
      {(text !== '' || hasQuote) && (
        <Pressable
          role="article" aria-label={t.said(isMine ? t.you : nameOf(message.from, t), text)} onLongPress={showMenu} delayLongPress={350}
          accessibilityActions={[{ name: 'longpress', label: t.messageActions }]} onAccessibilityAction={showMenu} style={[styles.press, !isLarge && face]}
        >
          {hasQuote && <Quote seq={replyTo} loaded={quoted} scene={scene} color={color} onLongPress={showMenu} />}
          {text !== '' && (
            <Label color={standIn && !isMine ? theme.secondaryText : color} style={[styles.text, standIn !== undefined && styles.standIn, isLarge && styles.large]}>
              {piecesOf(shown).map(({ text: piece, url }, i) => url === undefined ? (mentionsAll ? withAllInBold(piece, i) : piece) : (
                <Text key={i} role="link" onPress={() => { attempt(() => Linking.openURL(url)) }} onLongPress={showMenu} style={[styles.link, !isMine && { color: theme.accent }]}>
                  {piece}
                </Text>
              ))}
            </Label>
          )}
          {showMore}
        </Pressable>
      )}
      {card && <Card card={card} onLongPress={showMenu} />}
    </View>
  )
}

function withAllInBold(text: string, key: number) {
  const places = findMentions(text, [wholeRoom])
  const parts = places.flatMap(([start, end], i) => [
    text.slice(places[i - 1]?.[1] ?? 0, start),
    <Text key={`${key}/${i}`} style={styles.mention}>{text.slice(start, end)}</Text>,
  ])
  return [...parts, text.slice(places.at(-1)?.[1] ?? 0)]
}

/** Card has only text, so it loads nothing from the address. */
function Card({ card: { url, host, title, description }, onLongPress }: { card: LinkCard; onLongPress: () => void }) {
  const theme = useTheme()
  const { attempt } = useOverlay()
  const open = url === undefined ? undefined : () => { attempt(() => Linking.openURL(url)) }
  return (
    <Pressable role={open && 'link'} onPress={open} onLongPress={onLongPress} style={[styles.card, { backgroundColor: theme.bubble, borderColor: theme.accent }]}>
      {title ? <Label kind="note" color={theme.onBubble} numberOfLines={3} style={styles.quoteName}>{title}</Label> : null}
      {description ? <Label kind="note" color={theme.onBubble} numberOfLines={3}>{description}</Label> : null}
      {host ? <Label kind="small" color={theme.accent}>{host}</Label> : null}
    </Pressable>
  )
}

/** useFetched asks for a message that the list has not loaded, and again when it is edited or deleted. It drops one that expires. */
function useFetched(room: Room, seq: number, isNeeded: boolean): Message | undefined {
  const chat = useChat()
  const [message, setMessage] = useState<Message>()
  useEffect(() => {
    if (!isNeeded) return undefined
    const fetch = () => { room.message(seq).then(setMessage, () => { setMessage(undefined) }) }
    fetch()
    return room.on('revised', revised => { if (revised === seq) fetch() })
  }, [room, seq, isNeeded])
  const expiresAt = message?.expiresAt
  useEffect(() => {
    if (expiresAt === undefined) return undefined
    const timer = setTimeout(() => { setMessage(undefined) }, Math.min(expiresAt - chat.now(), longestTimer))
    return () => { clearTimeout(timer) }
  }, [chat, expiresAt])
  return message
}

function Quote({ seq, loaded, scene, color, onLongPress }: { seq: number; loaded: Message | undefined; scene: Scene; color: string; onLongPress: () => void }) {
  const t = useTexts()
  const fetched = useFetched(scene.room, seq, !loaded)
  const message = loaded ?? fetched
  const summary = message && (scene.blocked?.has(message.from.id) ? t.blockedMessage : summaryOf(message, t))
  return (
    <Pressable role="button" onPress={() => { scene.jumpTo(seq) }} onLongPress={onLongPress} hitSlop={4} style={[styles.quote, { borderColor: color }]}>
      <Label kind="small" color={color} numberOfLines={1} style={styles.quoteName}>{message ? t.replyingTo(nameOf(message.from, t)) : t.reply}</Label>
      <Label kind="note" color={color} numberOfLines={1} style={layout.shrink}>{summary ?? t.earlierMessage}</Label>
    </Pressable>
  )
}

const styles = StyleSheet.create({
  parts: { flexShrink: 1, gap: 3, alignItems: 'flex-start' },
  ownParts: { alignItems: 'flex-end' },
  press: { maxWidth: '100%' },
  bubble: { minWidth: 36, paddingHorizontal: 12, paddingVertical: 8, borderRadius: 18 },
  tail: { borderTopLeftRadius: 5 },
  ownTail: { borderTopRightRadius: 5 },
  text: onWeb({ wordBreak: 'keep-all', overflowWrap: 'anywhere', userSelect: 'none' }),
  standIn: { fontStyle: 'italic' },
  large: { fontSize: 40, lineHeight: 52 },
  link: { textDecorationLine: 'underline' },
  mention: { fontWeight: '700' },
  card: { maxWidth: '100%', minHeight: target, gap: 2, paddingHorizontal: 12, paddingVertical: 8, borderRadius: 12, borderStartWidth: 3 },
  quote: { marginTop: 2, marginBottom: 6, paddingLeft: 8, borderLeftWidth: 2, opacity: 0.9 },
  quoteName: { fontWeight: '600' },
})
