package madang

import kotlinx.serialization.Serializable

/** RoomMarks has the marks of a room's other members, and whether new members cannot read earlier messages. */
@Serializable
internal data class RoomMarks(val marks: Map<String, Marks> = emptyMap(), val hidesHistory: Boolean = false)

/** SavedReceipts keeps the receipts of the saved rooms for an offline launch. */
internal class SavedReceipts(private val saved: Section) {
    private val rooms by lazy { saved.keys().toMutableSet() }
    private val unsaved = HashMap<String, RoomMarks>()

    fun load(room: String) = unsaved[room] ?: saved.load<RoomMarks>(room) ?: RoomMarks()

    fun put(room: String, marks: RoomMarks) {
        unsaved[room] = marks
    }

    /** Writes the changes of the [kept] rooms, and deletes all other rooms. */
    fun save(kept: Set<String>) {
        for ((room, marks) in unsaved.filterKeys { it in kept }) {
            if (marks == (saved.load<RoomMarks>(room) ?: RoomMarks())) continue
            saved.save(room, marks)
            rooms += room
        }
        unsaved.clear()
        (rooms - kept).forEach(saved::delete)
        rooms.retainAll(kept)
    }
}
