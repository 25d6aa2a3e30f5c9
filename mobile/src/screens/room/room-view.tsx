import type { Room, User } from '@madang/chat'
import { isInside, partnerOf } from '@madang/chat/display'
import { useChat, useSnapshot } from '@madang/chat/react'
import { useContext, useEffect, useRef, useState } from 'react'
import { View } from 'react-native'
import { useShownRoom } from '../../session/context'
import { useTexts, useTheme, type LookProps } from '../look'
import { RoomAvatar } from '../parts/avatar'
import { IconButton, layout } from '../parts/basics'
import { CoveredContext, useOverlay } from '../parts/overlay'
import { Notice } from '../parts/rows'
import { Header, Layer, Page, Screen } from '../parts/screen'
import { PersonSheet } from '../people/person'
import { isAccount, presenceOf, subjectOf, titleOf } from '../words'
import { Foot } from './composer'
import type { Intent, RenderMessage } from './context'
import { useRenderer } from './renderer'
import { Details } from './details'
import { Messages, type MessagesHandle } from './messages'

export interface RoomViewProps extends LookProps {
  room: string
  /** Also called when the user has left the room. Without it, the header has no back button. */
  onBack?: () => void
  /** Opens the direct room with a person of this room. Without it, their sheet does not offer that. */
  onOpen?: (room: string) => void
  /** Gets texts, voice notes and all messages of your backend, but a member's custom type only if memberTypes lists it. */
  renderMessage?: RenderMessage
  /** The custom types that members may send to renderMessage, such as a sticker. Never list a payment. */
  memberTypes?: readonly string[]
}

/** RoomView shows a room, and marks its messages as read. Mount it only while the user can see it. */
export function RoomView({ theme, texts, ...props }: RoomViewProps) {
  return <Screen theme={theme} texts={texts}><OpenRoom key={props.room} {...props} /></Screen>
}

function OpenRoom({ room: id, onBack, onOpen, renderMessage, memberTypes }: RoomViewProps) {
  const render = useRenderer(renderMessage, memberTypes)
  const theme = useTheme()
  const { show } = useOverlay()
  const t = useTexts()
  const chat = useChat()
  const room = useSnapshot(chat.room(id))
  const [isDeleted, setDeleted] = useState(false)
  useEffect(() => chat.on('notice', notice => {
    if (notice.room === id) setDeleted((notice.data as { event?: string } | undefined)?.event === 'deleted')
  }), [chat, id])
  const messages = useRef<MessagesHandle>(null)
  const [intent, setIntent] = useState<Intent>()
  const [wantsDetails, setWantsDetails] = useState(false)
  const [tries, setTries] = useState(0)
  useShownRoom(id, !useContext(CoveredContext))

  const isGone = isDeleted && room.role === undefined
  const hasDetails = wantsDetails && room.role !== undefined
  const closeDetails = () => { setWantsDetails(false) }
  const showPerson = (user: User) => { if (isAccount(user)) show(user.name, <PersonSheet user={user} room={id} onOpen={onOpen} />) }
  const showDetails = () => {
    if (room.peer && room.role === undefined) showPerson(room.peer)
    else setWantsDetails(true)
  }
  return (
    <View style={layout.fill}>
      <Layer isCovered={hasDetails}>
        <Page>
          {room.peer ? <DirectHeader room={room} peer={room.peer} onBack={onBack} onDetails={showDetails} /> : <RoomHeader room={room} onBack={onBack} onDetails={showDetails} />}
          <View style={[layout.fill, { backgroundColor: theme.wallpaper }]}>
            {isGone ? <Notice hint={t.roomDeleted(titleOf(room, chat.me.id, t))} /> : (
              <Messages
                key={tries} ref={messages} room={room} renderMessage={render}
                onIntent={setIntent} onPerson={showPerson} onRetry={() => { setTries(tries + 1) }}
              />
            )}
          </View>
          {!isGone && <Foot room={room} intent={intent} onIntentEnd={() => { setIntent(undefined) }} onSent={() => messages.current?.toNewest()} />}
        </Page>
      </Layer>
      {hasDetails && <Layer><Details room={room} onPerson={showPerson} onBack={closeDetails} onLeft={onBack ?? closeDetails} /></Layer>}
    </View>
  )
}

interface HeaderProps {
  room: Room
  onBack: (() => void) | undefined
  onDetails: () => void
}

function DirectHeader({ peer, ...props }: HeaderProps & { peer: User }) {
  const t = useTexts()
  const chat = useChat()
  const { online, lastActiveAt } = useSnapshot(chat.user(peer.id))
  const presence = partnerOf(props.room, chat.me.id) && chat.status === 'online' && presenceOf(online, lastActiveAt, t)
  return <RoomHeader {...props} note={[subjectOf(props.room), presence].filter(Boolean).join(' · ')} />
}

function RoomHeader({ room, onBack, onDetails, note }: HeaderProps & { note?: string }) {
  const t = useTexts()
  const me = useChat().me.id
  const { typing, members } = room
  return (
    <Header
      title={titleOf(room, me, t)} picture={<RoomAvatar room={room} me={me} size={36} />} onBack={onBack}
      note={typing.length > 0 ? t.typing(typing.map(({ name }) => name)) : note ?? (members ? t.members(members) : '')}
    >
      {isInside(room) && <IconButton icon="more" label={t.roomDetails} onPress={onDetails} />}
    </Header>
  )
}
