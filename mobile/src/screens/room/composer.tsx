// The text field of a room, or the reason why the user cannot write there.

import type { Room } from '@madang/chat'
import { canJoin, canMentionAll, excessOf, isClosed, mentionsIn, startsWithName, wholeRoom } from '@madang/chat/display'
import { useChat, useSnapshot } from '@madang/chat/react'
import { useEffect, useRef, useState, type ReactNode } from 'react'
import { Platform, StyleSheet, View, type TextInput } from 'react-native'
import { useIsInForeground, usePhone } from '../../session/context'
import { draftsOf } from '../drafts'
import { useTexts, useTheme } from '../look'
import { Button, Icon, IconButton, Label, layout, onWeb, target } from '../parts/basics'
import { Input } from '../parts/fields'
import { useOverlay } from '../parts/overlay'
import { Row } from '../parts/rows'
import { nameOf, summaryOf, textOf, whenOf } from '../words'
import type { Intent } from './context'
import { useRights } from './rights'

const mostPictures = 10 // of one message
const focusPause = 100 // ms; a field gets no keyboard while the sheet above it is closing
const allTag = '@all'
const startOfAll = /(?<=^|\s)@(al?)?$/i

const namesAll = (text: string) => mentionsIn(text).some(word => startsWithName(word, allTag))

interface Props {
  room: Room
  intent: Intent | undefined
  onIntentEnd: () => void
  onSent: () => void
}

export function Foot(props: Props) {
  const t = useTexts()
  const { attempt } = useOverlay()
  const blocks = useSnapshot(useChat().blocks)
  const { room } = props
  const { peer, mutedUntil } = room
  const { canWrite, isMuted, isFrozen } = useRights(room)
  if (room.peerDeleted) return <Instead text={t.peerDeleted} />
  if (peer && blocks.items.some(({ id }) => id === peer.id)) {
    return <Instead text={t.isBlocked(peer.name)}><Button title={t.unblock} kind="link" onPress={() => { attempt(() => blocks.remove(peer.id)) }} /></Instead>
  }
  if (canJoin(room)) return room.kind === 'public' ? <Instead><Button title={t.join} onPress={() => { attempt(() => room.join()) }} /></Instead> : null
  if (isMuted) return <Instead text={t.youAreMuted(mutedUntil ? whenOf(mutedUntil, t) : '')} />
  if (isFrozen) return <Instead text={isClosed(room) ? t.closed : t.problems.room_frozen} />
  return canWrite ? <Composer {...props} /> : null
}

function Instead({ text, children }: { text?: string; children?: ReactNode }) {
  return <View style={styles.instead}>{text ? <Label kind="note" style={layout.centred}>{text}</Label> : null}{children}</View>
}

function Composer(props: Props) {
  const theme = useTheme()
  const t = useTexts()
  const { intent, onIntentEnd } = props
  return (
    <>
      {intent && (
        <View style={styles.intent}>
          <Icon name={intent.kind} color={theme.accent} />
          <View style={layout.fill}>
            <Label kind="note" color={theme.accent} numberOfLines={1}>{intent.kind === 'edit' ? t.editing : t.replyingTo(nameOf(intent.message.from, t))}</Label>
            <Label kind="note" numberOfLines={1}>{summaryOf(intent.message, t)}</Label>
          </View>
          <IconButton icon="close" label={t.cancel} color={theme.secondaryText} onPress={onIntentEnd} />
        </View>
      )}
      <Writer key={intent?.kind === 'edit' ? intent.message.key : ''} {...props} />
    </>
  )
}

/** Writer never sets the text of its field, which would break the input of Korean. An edit or a completion mounts a new one. */
function Writer({ room, intent, onIntentEnd, onSent }: Props) {
  const theme = useTheme()
  const t = useTexts()
  const { pictures } = usePhone()
  const { attempt } = useOverlay()
  const chat = useChat()
  const drafts = draftsOf(chat)
  const rules = useSnapshot(chat.rules)
  const isInForeground = useIsInForeground()
  const edited = intent?.kind === 'edit' ? intent.message : undefined
  const replyTo = intent?.kind === 'reply' ? intent.message.seq : undefined
  const [first] = useState(() => edited ? textOf(edited) ?? '' : drafts.get(room.id))
  const [trimmed, setTrimmed] = useState(first.trim())
  const excess = excessOf(trimmed, room)
  const mayBeEmpty = !!edited?.files.length // a caption can be removed
  const canSend = (trimmed !== '' || mayBeEmpty) && excess === 0
  const hadAll = edited?.mentions.includes(wholeRoom.id)
  const allowsAll = hadAll ?? canMentionAll(room, rules) // an edit cannot add the mention
  const [completion, setCompletion] = useState({ count: 0, text: first })
  const [caret, setCaret] = useState<{ start: number; end: number }>() // its place after a completion, until the field is focused
  const text = useRef(first)
  const input = useRef<TextInput>(null)

  useEffect(() => drafts.save, [drafts, isInForeground]) // timers can stop in the background
  useEffect(() => {
    if (!intent) return undefined
    const timer = setTimeout(() => input.current?.focus(), focusPause)
    return () => { clearTimeout(timer) }
  }, [intent])

  const change = (typed: string) => {
    text.current = typed
    setTrimmed(typed.trim())
    if (edited) return
    drafts.set(room.id, typed)
    if (typed) room.startTyping()
  }
  const completeAll = () => {
    const completed = text.current.trimEnd().replace(startOfAll, `${allTag} `)
    setCompletion({ count: completion.count + 1, text: completed })
    setCaret({ start: completed.length, end: completed.length })
    change(completed)
  }
  const send = () => {
    const written = text.current.trim()
    if ((!written && !mayBeEmpty) || excessOf(written, room) > 0) return
    const hasAll = allowsAll && namesAll(written)
    if (!edited) {
      room.send({ text: written, replyTo, ...hasAll && { mentions: [wholeRoom.id] } })
      input.current?.clear()
      if (Platform.OS === 'web') input.current?.focus() // a browser has moved the focus to the button
      change('')
      onSent()
    } else if (written !== first) {
      const endsAll = hadAll && !hasAll && namesAll(first)
      const mentions = edited.mentions.filter(id => id !== wholeRoom.id)
      room.edit(edited, { ...typeof edited.data === 'object' && edited.data as object, text: written }, endsAll ? { mentions } : undefined)
    }
    onIntentEnd()
  }
  const sendPictures = async () => {
    const files = await pictures?.pick(mostPictures) ?? []
    if (files.length === 0) return
    room.send({ files, replyTo })
    onSent()
    onIntentEnd()
  }
  const field = (
    <View style={styles.writer}>
      {pictures && room.allowsFiles && !edited
        ? <IconButton icon="picture" label={t.sendPictures} color={theme.secondaryText} onPress={() => { attempt(sendPictures) }} />
        : <View style={styles.margin} />}
      <Input
        key={completion.count} ref={input} label={t.writeMessage} placeholder={t.writeMessage} defaultValue={completion.text}
        autoFocus={completion.count > 0} selection={caret} onFocus={() => { setCaret(undefined) }}
        onChangeText={change} multiline style={styles.input}
      />
      <IconButton
        icon={edited ? 'check' : 'send'} label={edited ? t.save : t.send} isDisabled={!canSend} onPress={() => { attempt(send) }}
        fill={canSend ? theme.accent : theme.surface} color={canSend ? theme.onAccent : theme.secondaryText}
      />
    </View>
  )
  return (
    <>
      {allowsAll && startOfAll.test(trimmed) && <Row icon="people" title={allTag} note={t.mentionAll} onPress={completeAll} />}
      {excess > 0 && <Label kind="note" color={theme.danger} aria-live="polite" style={layout.centred}>{t.tooLong(excess)}</Label>}
      {field}
    </>
  )
}

const styles = StyleSheet.create({
  instead: { minHeight: 56, justifyContent: 'center', paddingHorizontal: 16, paddingVertical: 8 },
  intent: { flexDirection: 'row', alignItems: 'center', gap: 14, paddingLeft: 14, paddingRight: 6, paddingTop: 6 },
  writer: { flexDirection: 'row', alignItems: 'flex-end', gap: 2, paddingLeft: 4, paddingRight: 6, paddingVertical: 6 },
  margin: { width: 6 },
  input: { flex: 1, minHeight: target, maxHeight: 132, paddingTop: 11, paddingBottom: 11, borderRadius: 22, ...onWeb({ fieldSizing: 'content', lineHeight: 22 }) },
})
