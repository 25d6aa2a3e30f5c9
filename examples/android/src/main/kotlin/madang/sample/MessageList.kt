package madang.sample

import android.widget.AbsListView
import android.widget.ListView
import madang.FeedStart

/** MessageList scrolls a feed. It loads pages at both ends, and marks the visible messages as read. */
class MessageList(private val view: ListView, private val adapter: MessageAdapter, private val conversation: Conversation) :
    AbsListView.OnScrollListener {
    /** A message, and its distance in pixels from the top of the list. */
    private class Anchor(val key: String, val offset: Int)

    private var endsAtPresent = true
    private var pending: Anchor? = null // until the next layout, because ListView forgets a scroll if its data changes again

    init {
        view.adapter = adapter
        view.setOnScrollListener(this)
        setAtEnd(conversation.isAtEnd)
    }

    /** Keeps the visible messages in place when a page arrives, unless the list has yet to scroll to its target. */
    fun show(bubbles: List<Bubble>, hasNewer: Boolean) {
        val position = view.firstVisiblePosition
        val offset = view.getChildAt(0)?.let { it.top - view.paddingTop }
        val anchor = pending ?: offset?.let { adapter.items.getOrNull(position)?.anchorAt(it) }
        // hasNewer changes just before the last page arrives, and the list must not skip that page.
        if (bubbles.lastOrNull()?.message?.key != adapter.items.lastOrNull()?.message?.key) endsAtPresent = !hasNewer
        adapter.items = bubbles

        val target = bubbles.find(::isTarget)
        if (target != null) {
            conversation.target = null
            setAtEnd(false)
            scrollTo(target.anchorAt(if (target.isHit) view.height / 3 else 0))
        } else if (anchor != null && (pending != null || bubbles.getOrNull(position)?.message?.key != anchor.key)) {
            scrollTo(anchor)
        }
    }

    fun scrollToEnd() {
        conversation.target = null
        setAtEnd(true)
        adapter.items.lastOrNull()?.let { scrollTo(it.anchorAt(0)) }
    }

    /** The list also calls it after each layout, so a message counts as read when it is on the screen. */
    override fun onScroll(list: AbsListView, first: Int, count: Int, total: Int) {
        pending = null
        if (count == 0) return
        val showsLast = first + count == total
        setAtEnd(showsLast && endsAtPresent)
        adapter.items.drop(first).take(count).map { it.message }.maxByOrNull { it.seq }?.let(conversation::markRead)
        if (first == 0) conversation.loadOlder()
        if (showsLast) conversation.loadNewer()
    }

    override fun onScrollStateChanged(list: AbsListView, state: Int) = Unit

    private fun Bubble.anchorAt(offset: Int) = Anchor(message.key, offset)

    private fun scrollTo(anchor: Anchor) {
        val position = adapter.items.indexOfFirst { it.message.key == anchor.key }
        if (position < 0) return
        pending = anchor
        view.setSelectionFromTop(position, anchor.offset)
    }

    private fun isTarget(bubble: Bubble) = when (conversation.target) {
        FeedStart.FirstUnread -> bubble.isFirstUnread
        is FeedStart.Message -> bubble.isHit
        else -> false
    }

    /** A list in transcript mode follows new messages, and ignores any other position. */
    private fun setAtEnd(isAtEnd: Boolean) {
        conversation.isAtEnd = isAtEnd
        view.transcriptMode = if (isAtEnd) ListView.TRANSCRIPT_MODE_NORMAL else ListView.TRANSCRIPT_MODE_DISABLED
    }
}
