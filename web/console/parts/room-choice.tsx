import { useState } from 'preact/hooks'
import { useConsole, useTexts } from '../context'
import { usePoll } from '../use-poll'

interface Room {
  room: string
  name?: string
}

// RoomChoice has a checkbox named rooms for each room that a search finds. Chosen rooms stay in the list.
export function RoomChoice() {
  const t = useTexts()
  const { api } = useConsole()
  const [q, setQuery] = useState('')
  const [chosen, setChosen] = useState<Room[]>([])
  const page = usePoll(() => api.call('rooms.list', { all: true, q: q || undefined, limit: 100 }), [q]).data.value
  const found = page?.rooms.filter(({ kind }) => kind !== 'direct') ?? []
  const isIn = (rooms: Room[], { room }: Room) => rooms.some(other => other.room === room)
  const toggle = (room: Room) => {
    setChosen(isIn(chosen, room) ? chosen.filter(other => other.room !== room.room) : [...chosen, room])
  }
  return (
    <>
      <label class="field">
        {t.link.rooms}
        <input
          type="search"
          placeholder={t.link.findRoom}
          onInput={event => {
            setQuery(event.currentTarget.value.trim())
          }}
        />
      </label>
      <div class="room-choice">
        {[...chosen.filter(room => !isIn(found, room)), ...found].map(room => (
          <label key={room.room} title={room.room}>
            <input
              type="checkbox"
              name="rooms"
              value={room.room}
              checked={isIn(chosen, room)}
              onChange={() => {
                toggle(room)
              }}
            />{' '}
            <bdi>{room.name || room.room}</bdi>
          </label>
        ))}
      </div>
    </>
  )
}
