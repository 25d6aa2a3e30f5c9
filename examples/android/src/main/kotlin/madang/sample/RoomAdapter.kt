package madang.sample

import android.content.res.ColorStateList
import android.text.format.DateUtils
import android.view.View
import madang.RoomRow

class RoomAdapter : RowAdapter<RoomRow>(R.layout.room_row) {
    override fun keyOf(item: RoomRow) = item.room.room

    override fun bind(row: View, item: RoomRow) {
        val context = row.context
        val room = item.room
        val last = room.last
        val unread = room.unread ?: 0
        val colors = row.resources.getIntArray(R.array.avatars)
        val initial = room.title.substring(0, room.title.offsetByCodePoints(0, 1)).uppercase()
        val unsent = item.lastUnsent
        val writer = last?.from?.shownName?.takeIf { room.peer == null && unsent == null }
        val text = (if (unsent != null) unsent.text else last?.text)?.ifEmpty { null }
        val preview = text ?: context.getString(if (last == null && unsent == null) R.string.no_messages else R.string.no_text)
        val time = unsent?.entry?.ts ?: last?.ts

        row.showText(R.id.avatar, initial).backgroundTintList =
            ColorStateList.valueOf(colors[room.room.hashCode().mod(colors.size)])
        row.showText(R.id.title, room.title)
        row.showText(R.id.preview, listOfNotNull(writer, preview).joinToString(": "))
        row.showText(R.id.time, time?.let { if (DateUtils.isToday(it)) context.timeOf(it) else context.dayOf(it) })
        row.showText(R.id.waiting, context.getString(R.string.waiting_count, item.waiting).takeIf { item.waiting > 0 })
        row.showText(R.id.refused, context.getString(R.string.refused_count, item.refused).takeIf { item.refused > 0 })
        row.showText(R.id.unread, (if (unread > 99) "99+" else "$unread").takeIf { unread > 0 }).contentDescription =
            context.getString(R.string.unread, unread)
    }
}
