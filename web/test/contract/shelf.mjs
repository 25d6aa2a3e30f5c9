// memoryShelf returns a Shelf of @madang/chat/cache. copy returns another one with the present content.
export function memoryShelf(tables = { rooms: [], messages: [], people: [] }) {
  const replace = (name, isRemoved, added, key) => {
    tables[name] = [...tables[name].filter((row) => !isRemoved(row) && !added.some((other) => key(other) === key(row))), ...added]
  }
  const idOf = ({ id }) => id
  const placeOf = ({ room, seq }) => `${room} ${seq}`
  return {
    copy: () => memoryShelf({ ...tables }),
    rooms: () => tables.rooms,
    people: () => tables.people,
    messages: (id) => tables.messages.filter(({ room }) => room === id).sort((a, b) => a.seq - b.seq),
    async write({ emptiedRooms, removedRooms, removedMessages, removedPeople, rooms, messages, people }) {
      replace('rooms', ({ id }) => removedRooms.includes(id), rooms, idOf)
      replace('people', ({ id }) => removedPeople.includes(id), people, idOf)
      replace('messages', (row) => emptiedRooms.includes(row.room) || removedMessages.map(placeOf).includes(placeOf(row)), messages, placeOf)
    },
  }
}
