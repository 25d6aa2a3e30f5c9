// Pictures of people and rooms: the person's own picture, else letters of the name on one of eight colours.
import type { Room, User } from '@madang/chat'
import { useUi } from './context'
import { parseAddress } from './parse-address'

const colours = 8

export function colourOf(id: string): number {
  let sum = 0
  for (const letter of id) sum = (sum * 31 + (letter.codePointAt(0) ?? 0)) % 65521
  return sum % colours
}

// initials returns the given name of a Korean name, which is how people are called, and otherwise the first letter.
function initials(name: string, isPerson: boolean): string {
  if (isPerson && /^[가-힣]{3}$/.test(name)) return name.slice(1)
  const first = [...new Intl.Segmenter().segment(name.trim())][0]?.segment ?? '?'
  return first.toUpperCase()
}

// ownPicture returns the address of a picture if it is on the node. Other servers must not learn who reads a room.
export function ownPicture(address: string | undefined, node: string): string | undefined {
  if (!address || !parseAddress(address, node)) return undefined
  const url = new URL(address.startsWith('/api/') ? node + address : address, `${node}/chat/`) // a proxy may add a path
  return url.origin === new URL(node).origin ? url.href : undefined
}

export function Avatar({ id, name, picture, room, online, small }: {
  id: string; name: string; picture?: string | undefined; room?: boolean; online?: boolean; small?: boolean
}) {
  const { node, texts, findPicture = ownPicture } = useUi()
  const address = findPicture(picture, node.value)
  const kind = `avatar colour-${colourOf(id)}${room ? ' avatar-room' : ''}${small ? ' avatar-small' : ''}`
  return (
    <span class={kind} aria-hidden="true">
      {address ? <img src={address} alt="" /> : initials(name || id, name !== texts.value.agent)}
      {online && <span class="online-dot" />}
    </span>
  )
}

export function PersonAvatar({ user, ...rest }: { user: User; online?: boolean; small?: boolean }) {
  return <Avatar id={user.id} name={user.name} picture={user.avatar} {...rest} />
}

export function pictureOf({ attributes }: Pick<Room, 'attributes'>): string | undefined {
  const picture: unknown = attributes['picture']
  return typeof picture === 'string' ? picture : undefined
}

export function RoomAvatar({ room, online, small }: { room: Room; online?: boolean; small?: boolean }) {
  return room.peer
    ? <PersonAvatar user={room.peer} online={online ?? false} small={small ?? false} />
    : <Avatar id={room.id} name={room.name} picture={pictureOf(room)} room small={small ?? false} />
}
