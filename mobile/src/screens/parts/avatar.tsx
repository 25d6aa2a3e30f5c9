// Pictures of people and rooms: their own picture, else letters of the name on a colour.

import type { Room, User } from '@madang/chat'
import { Image, StyleSheet, Text, View } from 'react-native'
import { avatarName } from '../../picture-cache'
import { usePhone } from '../../session/context'
import { useTheme } from '../look'
import { asPicture, Icon, type IconName } from './basics'
import { useCachedPicture } from './cached-picture'

function hashOf(id: string): number {
  let sum = 0
  for (const letter of id) sum = (sum * 31 + (letter.codePointAt(0) ?? 0)) % 65521
  return sum
}

/** initialsOf returns the given name of a Korean person, and otherwise the first letter. */
function initialsOf(name: string, isPerson: boolean): string {
  if (isPerson && /^[가-힣]{3}$/.test(name)) return name.slice(1)
  const [first = '?'] = name.trim()
  return first.toUpperCase()
}

/** addressOnNode returns the address of a picture if it is on the node. Other servers must not learn who reads a room. */
function addressOnNode(picture: unknown, url: string): string | undefined {
  if (typeof picture !== 'string') return undefined
  const node = url.replace(/\/$/, '')
  if (picture.startsWith('/api/')) return node + picture
  return picture.startsWith(`${node}/`) ? picture : undefined
}

interface AvatarProps {
  user: Pick<User, 'id' | 'name'> & { avatar?: unknown }
  size?: number
  isRoom?: boolean
  isOnline?: boolean
  icon?: IconName
  /** For a picture that is the only content of a button. */
  label?: string
}

export function Avatar({ user, size = 44, isRoom = false, isOnline = false, icon, label }: AvatarProps) {
  const theme = useTheme()
  const url = addressOnNode(user.avatar, usePhone().url)
  const { uri, onError } = useCachedPicture(avatarName(url), url)
  const shape = { width: size, height: size, borderRadius: size * (isRoom ? 0.32 : 0.5) }
  const letters = initialsOf(user.name || user.id, !isRoom)
  const fontSize = size * (letters.length > 1 ? 0.33 : 0.42)
  return (
    <View {...asPicture(label)} style={[styles.avatar, shape, { backgroundColor: theme.avatars[hashOf(user.id) % theme.avatars.length] }]}>
      {icon ? <Icon name={icon} color="#fff" size={size / 2} /> : <Text allowFontScaling={false} style={[styles.letters, { fontSize }]}>{letters}</Text>}
      {!icon && uri !== undefined && <Image source={{ uri }} onError={onError} style={[styles.picture, shape]} />}
      {isOnline && <View style={[styles.online, { backgroundColor: theme.online, borderColor: theme.background }]} />}
    </View>
  )
}

export function RoomAvatar({ room, me, size }: { room: Room; me: string; size: number }) {
  const { peer } = room
  if (peer && room.peerDeleted) return <Avatar user={{ id: peer.id, name: '' }} size={size} icon="person" />
  if (peer) return <Avatar user={peer} size={size} icon={peer.id === me ? 'bookmark' : undefined} />
  return <Avatar user={{ id: room.id, name: room.name, avatar: room.attributes['picture'] }} size={size} isRoom />
}

const styles = StyleSheet.create({
  avatar: { alignItems: 'center', justifyContent: 'center' },
  letters: { color: '#fff', fontWeight: '600' },
  picture: { position: 'absolute' },
  online: { position: 'absolute', right: -1, bottom: -1, width: 14, height: 14, borderRadius: 7, borderWidth: 2 },
})
