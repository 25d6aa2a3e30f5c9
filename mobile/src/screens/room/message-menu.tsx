// The sheet that a long press on a message opens.

import type { Message, Room, User } from '@madang/chat'
import { canChange, canRestrict, isForwarded } from '@madang/chat/display'
import { useChat, useSnapshot } from '@madang/chat/react'
import { Linking, Pressable, StyleSheet, Text, View } from 'react-native'
import { usePhone } from '../../session/context'
import { piecesOf } from '../links'
import { useTexts, useTheme } from '../look'
import { Avatar } from '../parts/avatar'
import { Label, layout } from '../parts/basics'
import { MenuItem, useOverlay } from '../parts/overlay'
import { Row, Section } from '../parts/rows'
import { ReportSheet } from '../people/report'
import { RestrictSheet } from '../people/restrict'
import { cut, explain, longestText, nameOf, summaryOf, textOf } from '../words'
import type { Intent } from './context'
import { useRights } from './rights'

const emojis = ['👍', '❤️', '😂', '😮', '😢', '🙏']

interface Props {
  room: Room
  messageKey: string
  /** The menu of a hidden message shows nothing of its content. */
  isHidden: boolean
  onIntent: (intent: Intent) => void
}

/** MessageMenu follows its message, which may be stored, edited or deleted while the sheet is open. */
export function MessageMenu({ room, messageKey, ...rest }: Props) {
  const t = useTexts()
  const message = useSnapshot(room.timeline).messages.find(({ key }) => key === messageKey)
  if (!message || (message.deleted && message.status !== 'refused')) return <View style={layout.form}><Label>{t.messageIsGone}</Label></View>
  return <Actions room={room} message={message} {...rest} />
}

function Actions({ room, message, isHidden, onIntent }: Omit<Props, 'messageKey'> & { message: Message }) {
  const t = useTexts()
  const phone = usePhone()
  const chat = useChat()
  const { me } = chat
  const rights = useRights(useSnapshot(room))
  const { canDeleteOthers, canWrite } = rights
  const { confirm, show, toast } = useOverlay()
  const { seq, status, problem, files, readBy, unreadBy } = message
  const text = isHidden ? '' : textOf(message) ?? ''
  const isMine = message.from.id === me.id
  const isChangeable = canChange(chat, room, message)
  const isRefused = status === 'refused'
  const isUploading = status === 'waiting' && files.some(({ id }) => id === undefined)
  const canAnswer = seq !== undefined && !isRefused && !isHidden && canWrite
  // A screen reader cannot reach a link inside a bubble.
  const links = [...new Set(piecesOf(cut(text, longestText)).flatMap(({ url }) => url ?? []))].slice(0, 3)
  const askToDelete = (action: () => unknown) => () => { confirm(t.deleteAsk, t.delete, action) }
  const summary = isHidden ? t.blockedMessage : summaryOf(message, t)
  const askToRestrict = (act: 'mute' | 'ban') => () => {
    show(t.restrict[act].action, <RestrictSheet room={room} message={message} act={act} quote={summary} />)
  }
  return (
    <>
      <Label kind="note" numberOfLines={isRefused ? 3 : 1} style={styles.summary}>{isRefused ? explain(problem, t) : summary}</Label>
      {canAnswer && <Emojis room={room} message={message} />}
      {isRefused && <MenuItem icon="send" title={t.resend} action={() => { room.retry(message) }} />}
      {canAnswer && <MenuItem icon="reply" title={t.reply} action={() => { onIntent({ kind: 'reply', message }) }} />}
      {phone.copy && text !== '' && <MenuItem icon="copy" title={t.copy} action={() => phone.copy?.(text).then(() => { toast(t.copied) })} />}
      {links.map(url => <MenuItem key={url} icon="link" title={url} action={() => Linking.openURL(url)} />)}
      {isChangeable && !isRefused && !isUploading && message.type === 'text' && text !== '' && !isForwarded(message) && canWrite && (
        <MenuItem icon="edit" title={t.edit} action={() => { onIntent({ kind: 'edit', message }) }} />
      )}
      {seq !== undefined && !room.peer && readBy.length + unreadBy.length > 0 && (
        <MenuItem icon="people" title={t.receipts} action={() => { show(t.receipts, <><Readers title={t.notRead} users={unreadBy} /><Readers title={t.read} users={readBy} /></>) }} />
      )}
      {(isRefused || isUploading) && <MenuItem icon="trash" title={t.discard} isDanger action={() => { room.discard(message) }} />}
      {status === 'waiting' && !isUploading && <MenuItem icon="close" title={t.cancelSending} isDanger action={() => { room.discard(message) }} />}
      {isChangeable && !isRefused && seq !== undefined && <MenuItem icon="trash" title={t.delete} isDanger action={askToDelete(() => { room.delete(message) })} />}
      {!isMine && seq !== undefined && (
        <>
          {canDeleteOthers && !room.peer && <MenuItem icon="trash" title={t.delete} isDanger action={askToDelete(() => room.moderation.deleteMessage(seq))} />}
          {!room.peer && canRestrict(rights, message, me.id) && (
            <>
              <MenuItem icon="bellOff" title={t.restrict.mute.action} action={askToRestrict('mute')} />
              <MenuItem icon="block" title={t.restrict.ban.action} isDanger action={askToRestrict('ban')} />
            </>
          )}
          <MenuItem icon="flag" title={t.report} isDanger action={() => { show(t.reportMessage, <ReportSheet title={t.reportMessage} message={message} seq={seq} />) }} />
        </>
      )}
    </>
  )
}

function Emojis({ room, message }: { room: Room; message: Message }) {
  const theme = useTheme()
  const t = useTexts()
  const { close } = useOverlay()
  return (
    <View style={styles.emojis}>
      {emojis.map(emoji => {
        const isGiven = message.reactions.some(reaction => reaction.mine && reaction.emoji === emoji)
        const react = () => {
          close()
          room.react(message, emoji, !isGiven)
        }
        return (
          <Pressable
            key={emoji} role="checkbox" aria-label={t.reactWith(emoji)} aria-checked={isGiven} onPress={react}
            style={[styles.emoji, { backgroundColor: theme.surface, borderColor: isGiven ? theme.accent : theme.surface }]}
          >
            <Text allowFontScaling={false} style={[styles.sign, { color: theme.text }]}>{emoji}</Text>
          </Pressable>
        )
      })}
    </View>
  )
}

function Readers({ title, users }: { title: string; users: readonly User[] }) {
  const t = useTexts()
  if (users.length === 0) return null
  return (
    <>
      <Section title={`${title} ${users.length}`} />
      {users.map(user => <Row key={user.id} title={nameOf(user, t)} picture={<Avatar user={user} size={36} />} />)}
    </>
  )
}

const styles = StyleSheet.create({
  summary: { paddingHorizontal: 16, paddingVertical: 6 },
  emojis: { flexDirection: 'row', justifyContent: 'space-between', paddingHorizontal: 16, paddingVertical: 8 },
  emoji: { width: 46, height: 46, borderRadius: 23, borderWidth: 2, alignItems: 'center', justifyContent: 'center' },
  sign: { fontSize: 22 },
})
