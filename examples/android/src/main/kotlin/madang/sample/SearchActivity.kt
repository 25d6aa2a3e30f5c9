package madang.sample

import android.content.Context
import android.content.Intent
import android.os.Bundle
import android.widget.EditText
import android.widget.ListView
import android.widget.Toolbar
import kotlinx.coroutines.Job
import madang.Message
import madang.api.Calls

/** SearchActivity lists the newest messages of a room that match a query. A tap opens the room at that message. */
class SearchActivity : Screen() {
    private val query by lazy { findViewById<EditText>(R.id.query) }
    private val roomId by lazy { requireNotNull(intent.getStringExtra(ROOM)) }
    private val hits = HitAdapter()
    private var searching: Job? = null

    override fun onCreate(state: Bundle?) {
        super.onCreate(state)
        setContentView(R.layout.search)
        findViewById<Toolbar>(R.id.toolbar).setNavigationOnClickListener { finish() }
        hits.items = (lastNonConfigurationInstance as? List<*>).orEmpty().filterIsInstance<Message>()
        findViewById<ListView>(R.id.list).apply {
            adapter = hits
            setOnItemClickListener { _, _, position, _ -> open(hits.items[position]) }
        }
        query.setOnEditorActionListener { _, _, _ ->
            search("${query.text}".trim())
            true
        }
    }

    override fun onRetainNonConfigurationInstance() = hits.items

    override suspend fun watch() = leaveAtLogout()

    private fun search(words: String) {
        if (words.isEmpty()) return
        searching?.cancel()
        searching = attempt({ show(emptyList(), describe(it)) }) {
            val found = chat.call(Calls.search(room = roomId, q = words)).messages
            // A reply in a thread is not in the feed, and this app has no screen for threads.
            val messages = found.filter { it.thread == null }.map { Message("${it.seq}", it) }
            show(messages, getString(R.string.no_hits).takeIf { messages.isEmpty() })
        }
    }

    private fun show(messages: List<Message>, note: String?) {
        hits.items = messages
        window.decorView.showText(R.id.note, note)
    }

    private fun open(hit: Message) =
        startActivity(ConversationActivity.intent(this, roomId, intent.getStringExtra(TITLE).orEmpty(), hit.seq))

    companion object {
        private const val ROOM = "room"
        private const val TITLE = "title"

        fun intent(context: Context, room: String, title: String): Intent =
            Intent(context, SearchActivity::class.java).putExtra(ROOM, room).putExtra(TITLE, title)
    }
}
