import type { Room } from '@madang/chat'
import { isFolded, parentNameOf, sectionsOf, setFolded, type RoomGroup } from '@madang/chat/display'
import { useChat, useRooms, useSnapshot } from '@madang/chat/react'
import { useReducer, useState, type ReactElement } from 'react'
import { FlatList } from 'react-native'
import { useAccountRights } from './account/rights'
import { useBlocked } from './blocked'
import { useTexts, type LookProps } from './look'
import { Avatar } from './parts/avatar'
import { Button, IconButton, layout } from './parts/basics'
import { SearchField } from './parts/fields'
import { useOverlay } from './parts/overlay'
import { Notice, Row, Section, Spinner } from './parts/rows'
import { Header, Page, Screen, useBackButton } from './parts/screen'
import { useStable } from './parts/stable'
import { PushOffer } from './push-offer'
import { RoomRow, type Line } from './room-row'
import { subjectOf, titleOf, today } from './words'

export interface RoomListProps extends LookProps {
  onOpen: (room: string) => void
  /** Without it, the list has no button for a new group. */
  onNewGroup?: () => void
  /** Replaces or wraps the row of a room. */
  renderRow?: (room: Room, row: ReactElement) => ReactElement | null
}

/** RoomList shows the user's rooms and invitations. Pinned rooms come first, and children stand below their parent. */
export function RoomList({ theme, texts, ...props }: RoomListProps) {
  return <Screen theme={theme} texts={texts}><Rooms {...props} /></Screen>
}

function Rooms({ onOpen, onNewGroup, renderRow }: RoomListProps) {
  const t = useTexts()
  const chat = useChat()
  const rooms = useRooms()
  const blocked = useBlocked()
  const { canCreateRooms, canStartDirect } = useAccountRights()
  const open = useStable(onOpen)
  const [text, setText] = useState('')
  const [wantsArchive, setWantsArchive] = useState(false)
  const [, redraw] = useReducer((n: number) => n + 1, 0)
  const fold = useStable((room: string, isOn: boolean) => {
    setFolded(chat, room, isOn)
    redraw()
  })
  const { active, archived } = sectionsOf(rooms)
  const hasArchive = archived.length > 0
  const isArchive = wantsArchive && hasArchive
  if (wantsArchive && !hasArchive) setWantsArchive(false)
  const leaveArchive = isArchive ? () => { setWantsArchive(false) } : undefined
  useBackButton(leaveArchive)

  const words = text.trim().toLowerCase()
  const matches = (room: Room) =>
    [titleOf(room, chat.me.id, t), subjectOf(room), parentNameOf(chat, room)].some(name => name?.toLowerCase().includes(words))
  const linesOf = ({ room, children }: RoomGroup): Line[] => {
    if (children.length === 0) return [{ room }]
    if (isFolded(chat, room.id)) return [{ room, onFold: fold, folded: children }]
    return [{ room, onFold: fold }, ...children.map(child => ({ room: child, isNested: true }))]
  }
  const shown: Line[] = words
    ? rooms.filter(matches).sort((a, b) => (b.pinnedAt ?? 0) - (a.pinnedAt ?? 0)).map(room => ({ room }))
    : (isArchive ? archived : active).flatMap(linesOf)
  const day = today()
  const renderItem = ({ item }: { item: Line }) => {
    const row = <RoomRow {...item} chat={chat} parentName={parentNameOf(chat, item.room)} today={day} blocked={blocked} onOpen={open} />
    return renderRow ? renderRow(item.room, row) : row
  }
  // After a ban or a removal, only such a row leads to the user's unsent messages.
  const lost = chat.status === 'online' ? chat.refusedRooms.filter(({ role }) => !role) : []
  const top = (
    <>
      {rooms.length > 0 && <PushOffer />}
      {lost.map(room => (
        <Row key={room.id} icon="alert" title={titleOf(room, chat.me.id, t)} note={t.refused} onPress={() => { open(room.id) }} />
      ))}
      <Invitations onOpen={open} hasRooms={shown.length > 0} />
      {hasArchive && <Row icon="archive" title={t.archived} onPress={() => { setWantsArchive(true) }} />}
    </>
  )
  const nothing = chat.status === 'connecting' ? <Spinner /> : <Notice icon="bubble" title={t.noChats} hint={canStartDirect ? t.noChatsHint : undefined} />
  return (
    <Page>
      <Header title={isArchive ? t.archived : t.chats} onBack={leaveArchive}>
        {onNewGroup && canCreateRooms && <IconButton icon="plus" label={t.newGroup} onPress={onNewGroup} />}
      </Header>
      <SearchField label={t.searchChats} text={text} onChange={setText} />
      <FlatList
        data={shown} keyExtractor={({ room }) => room.id} renderItem={renderItem} initialNumToRender={8} windowSize={5}
        ListHeaderComponent={words || isArchive ? null : top} ListEmptyComponent={words ? <Notice hint={t.nothingFound(text.trim())} /> : nothing}
        keyboardShouldPersistTaps="handled" contentContainerStyle={layout.grow}
      />
    </Page>
  )
}

function Invitations({ onOpen, hasRooms }: { onOpen: (room: string) => void; hasRooms: boolean }) {
  const t = useTexts()
  const { attempt } = useOverlay()
  const invitations = useSnapshot(useChat().invitations)
  if (invitations.items.length === 0) return null
  const accept = async (room: string) => {
    await invitations.accept(room)
    onOpen(room)
  }
  return (
    <>
      <Section title={t.invitations} />
      {invitations.items.map(({ room, name, by }) => (
        <Row key={room} title={name} note={t.invitedBy(by.name)} picture={<Avatar user={{ id: room, name }} isRoom />}>
          <Button title={t.accept} label={t.about(t.accept, name)} isSmall onPress={() => { attempt(() => accept(room)) }} />
          <IconButton icon="close" label={t.about(t.decline, name)} onPress={() => { attempt(() => invitations.decline(room)) }} />
        </Row>
      ))}
      {hasRooms && <Section title={t.chats} />}
    </>
  )
}
