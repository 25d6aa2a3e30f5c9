// One person: a sheet with their profile, and what the user can do about them.

import type { Message, Room, User } from '@madang/chat'
import { useChat, useContacts, useSnapshot } from '@madang/chat/react'
import type { ReactNode } from 'react'
import { StyleSheet, View } from 'react-native'
import { useAccountRights } from '../account/rights'
import { useTexts } from '../look'
import { Avatar } from '../parts/avatar'
import { Label, layout } from '../parts/basics'
import { MenuItem, useOverlay } from '../parts/overlay'
import { Row } from '../parts/rows'
import { presenceOf } from '../words'
import { ReportSheet } from './report'

interface PersonProps {
  user: User
  /** The room in which the user met this person. Default: their direct room. */
  room?: string
  onOpen?: (room: string) => void
}

export function Profile({ picture, name, note }: { picture: ReactNode; name: string; note: string }) {
  return (
    <View style={styles.profile}>
      {picture}
      <Label kind="title" numberOfLines={2} style={[layout.centred, styles.name]}>{name}</Label>
      {note ? <Label kind="note" style={layout.centred}>{note}</Label> : null}
    </View>
  )
}

export function PersonSheet({ user, room, onOpen }: PersonProps) {
  const t = useTexts()
  const chat = useChat()
  const contacts = useContacts()
  const blocks = useSnapshot(chat.blocks)
  const { online, lastActiveAt } = useSnapshot(chat.user(user.id))
  const { attempt, confirm, show, toast } = useOverlay()
  const { canStartDirect, canRequestContacts } = useAccountRights()
  const direct = chat.direct(user.id)
  const status = contacts.items.find(contact => contact.user.id === user.id)?.status
  const isBlocked = blocks.items.some(({ id }) => id === user.id)
  const block = () => blocks.add(user.id).then(() => { toast(t.isBlocked(user.name)) })
  // The broker takes reports of messages only. The person's newest one stands for them.
  const report = async () => {
    const title = t.reportUser(user.name)
    const message = await newestMessageOf(user, room === undefined ? direct : chat.room(room))
    if (message?.seq) show(title, <ReportSheet title={title} message={message} seq={message.seq} />)
    else toast(t.reportNeedsMessage)
  }
  const note = [`@${user.id}`, presenceOf(online, lastActiveAt, t)].filter(Boolean).join(' · ')
  return (
    <>
      <Profile picture={<Avatar user={user} size={80} />} name={user.name} note={note} />
      {onOpen && room !== direct.id && (canStartDirect || direct.role) && <MenuItem icon="bubble" title={t.write} action={() => { onOpen(direct.id) }} />}
      {user.id !== chat.me.id && (
        <>
          {!isBlocked && ((status === undefined && canRequestContacts) || status === 'requested') && (
            <MenuItem icon="addPerson" title={t.addContact} action={() => contacts.add(user.id)} />
          )}
          {status && (
            <MenuItem icon="close" title={{ mutual: t.removeContact, pending: t.cancelRequest, requested: t.decline }[status]} action={() => contacts.remove(user.id)} />
          )}
          {isBlocked
            ? <MenuItem icon="block" title={t.unblock} action={() => blocks.remove(user.id)} />
            : <MenuItem icon="block" title={t.block} isDanger action={() => { confirm(t.blockAsk(user.name), t.block, block) }} />}
          <Row icon="flag" title={t.report} isDanger onPress={() => { attempt(report) }} />
        </>
      )}
    </>
  )
}

async function newestMessageOf(user: User, { timeline }: Room): Promise<Message | undefined> {
  const { opened, release } = timeline.hold()
  try {
    await opened
    return timeline.messages.findLast(({ from, event, deleted }) => from.id === user.id && !event && !deleted)
  } finally {
    release()
  }
}

const styles = StyleSheet.create({
  profile: { alignItems: 'center', paddingHorizontal: 24, paddingVertical: 12 },
  name: { marginTop: 8 },
})
