package madang.sample

import android.view.LayoutInflater
import android.view.View
import android.view.ViewGroup
import android.widget.BaseAdapter
import android.widget.TextView

/** RowAdapter shows each of its [items] in one layout. */
abstract class RowAdapter<T : Any>(private val layout: Int) : BaseAdapter() {
    var items = emptyList<T>()
        set(next) {
            field = next
            notifyDataSetChanged()
        }

    protected abstract fun keyOf(item: T): String

    protected abstract fun bind(row: View, item: T)

    override fun getCount() = items.size

    override fun getItem(position: Int) = items[position]

    override fun getItemId(position: Int) = keyOf(items[position]).hashCode().toUInt().toLong()

    override fun hasStableIds() = true

    override fun getView(position: Int, recycled: View?, parent: ViewGroup): View =
        (recycled ?: LayoutInflater.from(parent.context).inflate(layout, parent, false)).also { bind(it, items[position]) }
}

fun View.showIf(id: Int, isVisible: Boolean) {
    findViewById<View>(id).visibility = if (isVisible) View.VISIBLE else View.GONE
}

/** Sets the text of a child, or hides that child without a text. */
fun View.showText(id: Int, content: String?): TextView = findViewById<TextView>(id).apply {
    text = content
    visibility = if (content == null) View.GONE else View.VISIBLE
}
