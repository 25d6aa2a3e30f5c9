// Users and rooms as links to their screens.
import { useTexts } from '../context'
import { addressOf } from '../route'

export function UserLink({ user, name }: { user: string; name?: string | undefined }) {
  const t = useTexts()
  if (user === 'deleted~') return <span class="soft">{t.deletedUser}</span>
  return (
    <span>
      <a href={addressOf('users', user)}>{user}</a>
      {name && name !== user && <> <bdi class="soft">{name}</bdi></>}
    </span>
  )
}

export function RoomLink({ room }: { room: string }) {
  return <a href={addressOf('rooms', room)}>{room}</a>
}
