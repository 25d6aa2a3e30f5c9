// Users and rooms as links to their screens.
import { useAddressOf, useTexts } from '../context'

// UserLink is for a user in a record, which proves that the user exists even without a profile.
export function UserLink({ user, name }: { user: string; name?: string | undefined }) {
  const addressOf = useAddressOf()
  const t = useTexts()
  if (user === 'deleted~') return <span class="soft">{t.deletedUser}</span>
  return (
    <span>
      <a href={addressOf('users', user, { known: '1' })}>{user}</a>
      {name && name !== user && <> <bdi class="soft">{name}</bdi></>}
    </span>
  )
}

export function RoomLink({ room }: { room: string }) {
  const addressOf = useAddressOf()
  return <a href={addressOf('rooms', room)}>{room}</a>
}
