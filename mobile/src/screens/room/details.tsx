// The details of a room: its members, its notifications, inviting and leaving.

import type { Room, User } from '@madang/chat'
import { canLeave } from '@madang/chat/display'
import { useChat, useSnapshot } from '@madang/chat/react'
import { useState } from 'react'
import { FlatList } from 'react-native'
import { useTexts } from '../look'
import { Avatar, RoomAvatar } from '../parts/avatar'
import { useOverlay } from '../parts/overlay'
import { Loaded, Notice, Row, Section, SwitchRow } from '../parts/rows'
import { Header, Page, useBackButton } from '../parts/screen'
import { Profile } from '../people/person'
import { Picker } from '../people/picker'
import { isSilent, LeaveItem, setSilent } from '../room-actions'
import { nameOf, oneLine, subjectOf, titleOf } from '../words'
import { useRights } from './rights'

interface Props {
  room: Room
  onPerson: (user: User) => void
  onBack: () => void
  onLeft: () => void
}

export function Details({ room, onPerson, onBack, onLeft }: Props) {
  const t = useTexts()
  const chat = useChat()
  const { attempt, toast } = useOverlay()
  const { canInvite } = useRights(room)
  const members = useSnapshot(room.memberList)
  const [isInviting, setInviting] = useState(false)
  const goBack = isInviting ? () => { setInviting(false) } : onBack
  useBackButton(goBack)

  if (isInviting) {
    const invite = async (users: readonly User[]) => {
      for (const { id } of users) await room.invite(id)
      setInviting(false)
      toast(t.invited(users.length))
    }
    return <Picker title={t.invitePeople} button={t.invite} action={invite} except={members.items.map(({ user }) => user.id)} onBack={goBack} />
  }

  const topic: unknown = room.attributes['topic']
  const note = [subjectOf(room), typeof topic === 'string' && oneLine(topic)].filter(Boolean).join(' · ')
  const top = (
    <>
      <Profile picture={<RoomAvatar room={room} me={chat.me.id} size={80} />} name={titleOf(room, chat.me.id, t)} note={note} />
      {room.onHold && <Notice hint={t.onHold} />}
      <SwitchRow icon="bell" title={t.notifications} isOn={!isSilent(room)} onChange={isOn => { attempt(() => setSilent(room, !isOn)) }} />
      {!room.peer && canInvite && <Row icon="addPerson" title={t.invitePeople} onPress={() => { setInviting(true) }} />}
      {canLeave(room) && <LeaveItem room={room} onLeft={onLeft} />}
      <Section title={t.members(room.members ?? members.items.length)} />
    </>
  )
  return (
    <Page>
      <Header title={t.roomDetails} onBack={onBack} />
      <FlatList
        data={members.items} keyExtractor={({ user }) => user.id} windowSize={5} ListHeaderComponent={top} ListEmptyComponent={<Loaded resource={members} />}
        onEndReached={() => { if (members.hasMore) attempt(() => members.more()) }}
        renderItem={({ item: { user, role } }) => (
          <Row
            title={nameOf(user, t)} picture={<Avatar user={user} />} onPress={() => { onPerson(user) }}
            note={[user.id === chat.me.id ? t.you : `@${user.id}`, role !== 'member' && !room.peer && t[role]].filter(Boolean).join(' · ')}
          />
        )}
      />
    </Page>
  )
}
