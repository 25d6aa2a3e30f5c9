package madang.sample

import android.content.Context
import android.view.Gravity
import android.view.View
import android.widget.ImageView
import android.widget.LinearLayout
import android.widget.ProgressBar
import madang.Delivery
import madang.Message
import madang.Receipts

class MessageAdapter(private val pictures: Pictures) : RowAdapter<Bubble>(R.layout.message_row) {
    override fun keyOf(item: Bubble) = item.message.key

    override fun bind(row: View, item: Bubble) {
        val context = row.context
        val message = item.message
        val day = context.dayOf(message.entry.ts)
        val beginsDay = day != item.previous?.let { context.dayOf(it.entry.ts) }
        val followsDivider = beginsDay || item.isFirstUnread || item.previous?.event != null
        val beginsRun = followsDivider || message.from.user != item.previous?.from?.user
        val event = message.event

        row.setBackgroundResource(if (item.isHit) R.color.highlight else 0)
        row.showText(R.id.day, day.takeIf { beginsDay })
        row.showText(R.id.event, event?.let { context.describe(it, message.from) })
            .setTextColor(context.getColor(if (event?.type == "announced") R.color.accent else R.color.text_faint))
        row.showIf(R.id.first_unread, item.isFirstUnread)
        row.showIf(R.id.line, event == null)
        row.showIf(R.id.space, beginsRun && event == null)
        if (event == null) bindBubble(row, item, beginsRun)
    }

    private fun bindBubble(row: View, item: Bubble, beginsRun: Boolean) {
        val context = row.context
        val message = item.message
        val needsName = beginsRun && !item.isMine && !message.isDirect
        val text = if (message.isDeleted) context.getString(R.string.deleted) else message.text?.ifEmpty { null }
        val details = listOfNotNull(
            context.getString(R.string.edited).takeIf { message.isEdited },
            context.timeOf(message.entry.ts),
            if (item.isMine) context.describeDelivery(message, item.receipts) else null,
        )

        // The colours of the bubble and of its texts depend on the state "activated".
        row.findViewById<View>(R.id.bubble).isActivated = item.isMine
        row.findViewById<LinearLayout>(R.id.line).apply {
            val gap = resources.getDimensionPixelSize(R.dimen.beside_bubble)
            gravity = if (item.isMine) Gravity.END else Gravity.START
            setPaddingRelative(if (item.isMine) gap else 0, 0, if (item.isMine) 0 else gap, 0)
        }
        row.showText(R.id.writer, message.from.shownName.takeIf { needsName })
        row.showText(R.id.text, text ?: context.getString(R.string.no_text).takeUnless { message.hasPicture })
        row.showText(R.id.details, details.joinToString(" · "))
        bindPicture(row, message)
    }

    private fun bindPicture(row: View, message: Message) {
        val percent = message.uploadedPercent
        row.showIf(R.id.picture, message.hasPicture)
        row.findViewById<ImageView>(R.id.picture).apply {
            clipToOutline = true
            setImageBitmap(if (message.hasPicture) pictures.of(message) else null)
        }
        row.showIf(R.id.progress, percent != null)
        row.findViewById<ProgressBar>(R.id.progress).progress = percent ?: 0
    }
}

private val Message.isDirect get() = entry.room.startsWith("dm~")

/** null unless the message is waiting with a file. */
private val Message.uploadedPercent
    get() = uploads.firstOrNull()?.takeIf { delivery == Delivery.WAITING }?.let { (it.progress * 100).toInt() }

private fun Context.describeDelivery(message: Message, receipts: Receipts): String {
    val readers = receipts.readBy(message).size
    val percent = message.uploadedPercent
    return when {
        percent != null -> getString(R.string.uploading, percent)
        message.delivery == Delivery.WAITING -> getString(R.string.waiting)
        message.delivery == Delivery.REFUSED -> getString(R.string.refused)
        readers > 0 -> if (message.isDirect) getString(R.string.read) else getString(R.string.read_by, readers)
        receipts.deliveredTo(message).isNotEmpty() -> getString(R.string.delivered)
        else -> getString(R.string.sent)
    }
}
