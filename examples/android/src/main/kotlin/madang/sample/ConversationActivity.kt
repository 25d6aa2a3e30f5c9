package madang.sample

import android.app.AlertDialog
import android.content.Context
import android.content.Intent
import android.os.Bundle
import android.text.Editable
import android.text.TextWatcher
import android.view.View
import android.widget.EditText
import android.widget.ListView
import android.widget.TextView
import android.widget.Toolbar
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.flow.combine
import kotlinx.coroutines.flow.merge
import kotlinx.coroutines.launch
import madang.Delivery
import madang.Draft
import madang.FeedApi
import madang.FeedStart
import madang.MadangException
import madang.Message
import madang.Online
import madang.RoomApi
import madang.Status
import madang.api.ListedRoom

/** ConversationActivity shows one room. Android itself keeps the draft and the scroll position across a rotation. */
class ConversationActivity : Screen() {
    private val toolbar by lazy { findViewById<Toolbar>(R.id.toolbar) }
    private val draft by lazy { findViewById<EditText>(R.id.draft) }
    private val sendButton by lazy { findViewById<View>(R.id.send) }
    private val roomId by lazy { requireNotNull(intent.getStringExtra(ROOM)) }
    private val hit by lazy { intent.getLongExtra(HIT, 0).takeIf { it > 0 } }
    private val conversation by lazy {
        val start = hit?.let(FeedStart::Message) ?: FeedStart.FirstUnread
        lastNonConfigurationInstance as? Conversation ?: Conversation(chat, roomId, start)
    }
    private val messages: MessageAdapter by lazy {
        MessageAdapter(Pictures(scope, conversation) { messages.notifyDataSetChanged() })
    }
    private lateinit var list: MessageList

    override fun onCreate(state: Bundle?) {
        super.onCreate(state)
        setContentView(R.layout.conversation)
        toolbar.title = intent.getStringExtra(TITLE)
        toolbar.setNavigationOnClickListener { finish() }
        toolbar.inflateMenu(R.menu.conversation)
        toolbar.setOnMenuItemClickListener {
            startActivity(SearchActivity.intent(this, roomId, "${toolbar.title}"))
            true
        }
        sendButton.setOnClickListener { sendDraft { text -> send(text) } }
        findViewById<View>(R.id.attach).setOnClickListener { startActivityForResult(pickPictureIntent(), PICK_PICTURE) }
        findViewById<View>(R.id.newest).setOnClickListener { attempt { showNewest() } }
        val rows = findViewById<ListView>(R.id.list)
        rows.setOnItemClickListener { _, _, position, _ -> offerActions(messages.items[position].message) }
        list = MessageList(rows, messages, conversation)
    }

    /** Android has restored the draft by now, so the restoring does not count as typing. */
    override fun onPostCreate(state: Bundle?) {
        super.onPostCreate(state)
        sendButton.isEnabled = draft.text.isNotBlank()
        draft.addTextChangedListener(DraftListener())
    }

    /** The draft becomes the caption of the picture. */
    override fun onActivityResult(request: Int, result: Int, data: Intent?) {
        val uri = data?.data?.takeIf { request == PICK_PICTURE && result == RESULT_OK } ?: return
        sendDraft { text -> sendFiles(listOf(contentResolver.attachmentOf(uri)), Draft(text)) }
    }

    override fun onRetainNonConfigurationInstance() = conversation

    override fun onDestroy() {
        if (!isChangingConfigurations) conversation.close()
        super.onDestroy()
    }

    override suspend fun watch() = coroutineScope {
        launch { leaveAtLogout() }
        val room = try {
            conversation.room()
        } catch (_: MadangException.Unauthenticated) {
            return@coroutineScope
        }
        launch { combine(chat.status, chat.rooms, room.online, ::showHeader).collect {} }
        launch { combine(room.typing, room.problem) { users, problem -> showNote(room, users, problem) }.collect {} }
        val feed = conversation.feed()
        merge(feed.messages, feed.firstUnread, feed.hasNewer, feed.isCurrent, room.receipts).collect { showMessages(room, feed) }
    }

    private fun showHeader(status: Status, rooms: List<ListedRoom>, online: Online) {
        val row = rooms.find { it.room == roomId }
        if (row != null) toolbar.title = row.title
        toolbar.subtitle = describe(status) ?: row?.let { describeMembers(it, online) }
    }

    private fun showNote(room: RoomApi, typing: Set<String>, problem: MadangException?) {
        val names = typing.map { user -> room.messages.value.findLast { it.from.user == user }?.from?.shownName ?: user }
        findViewById<TextView>(R.id.note).text = when {
            problem != null -> describe(problem)
            names.isEmpty() -> null
            else -> resources.getQuantityString(R.plurals.typing, names.size, names.joinToString())
        }
    }

    private fun showMessages(room: RoomApi, feed: FeedApi) {
        val bubbles = bubblesOf(feed, room.receipts.value, chat.user.value, hit)
        list.show(bubbles, feed.hasNewer.value)
        findViewById<View>(R.id.newest).visibility = if (feed.hasNewer.value) View.VISIBLE else View.GONE
    }

    private suspend fun showNewest() {
        val feed = conversation.feed()
        feed.jumpToNewest()
        showMessages(conversation.room(), feed)
        list.scrollToEnd()
    }

    /** The message waits in the outbox if there is no network. The text returns to the draft only if it could not be saved. */
    private fun sendDraft(submit: suspend FeedApi.(String) -> Unit) {
        val text = "${draft.text}".trim()
        draft.text.clear()
        val restore = { error: Exception ->
            draft.text.insert(0, text)
            showFailure(error)
        }
        attempt(restore) {
            conversation.feed().submit(text)
            attempt { showNewest() }
        }
    }

    private fun offerActions(message: Message) {
        if (message.delivery == Delivery.SENT) return
        val dialog = AlertDialog.Builder(this)
            .setMessage(message.problem?.run { detail ?: title } ?: getString(R.string.still_waiting))
            .setNegativeButton(R.string.discard) { _, _ -> attempt { conversation.feed().cancel(message) } }
        if (message.delivery == Delivery.REFUSED) {
            dialog.setPositiveButton(R.string.retry) { _, _ -> attempt { conversation.feed().retry(message) } }
        }
        dialog.show()
    }

    private inner class DraftListener : TextWatcher {
        override fun afterTextChanged(text: Editable) {
            sendButton.isEnabled = text.isNotBlank()
            if (text.isNotEmpty()) conversation.type()
        }

        override fun beforeTextChanged(text: CharSequence, start: Int, count: Int, after: Int) = Unit

        override fun onTextChanged(text: CharSequence, start: Int, before: Int, count: Int) = Unit
    }

    companion object {
        private const val ROOM = "room"
        private const val TITLE = "title"
        private const val HIT = "hit"
        private const val PICK_PICTURE = 1

        /** The room opens at the message with the seq [hit], or else at its first unread message. */
        fun intent(context: Context, room: String, title: String, hit: Long = 0): Intent =
            Intent(context, ConversationActivity::class.java).putExtra(ROOM, room).putExtra(TITLE, title).putExtra(HIT, hit)
    }
}
