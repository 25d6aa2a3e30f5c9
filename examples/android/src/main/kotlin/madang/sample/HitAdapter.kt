package madang.sample

import android.view.View
import madang.Message

class HitAdapter : RowAdapter<Message>(R.layout.hit_row) {
    override fun keyOf(item: Message) = item.key

    override fun bind(row: View, item: Message) {
        row.showText(R.id.writer, item.from.shownName)
        row.showText(R.id.time, row.context.dayOf(item.entry.ts))
        row.showText(R.id.text, item.text?.ifEmpty { null } ?: row.context.getString(R.string.no_text))
    }
}
