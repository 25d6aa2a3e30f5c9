package madang.sample

import android.app.AlertDialog
import android.os.Bundle
import android.widget.EditText
import android.widget.ListView
import android.widget.Toolbar
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.launch

/** RoomsActivity is the first screen. It shows the saved rooms at once, also without a network. */
class RoomsActivity : Screen() {
    private val toolbar by lazy { findViewById<Toolbar>(R.id.toolbar) }
    private val rooms = RoomAdapter()

    override fun onCreate(state: Bundle?) {
        super.onCreate(state)
        setContentView(R.layout.rooms)
        findViewById<ListView>(R.id.list).apply {
            adapter = rooms
            emptyView = this@RoomsActivity.findViewById(R.id.empty)
            setOnItemClickListener { _, _, position, _ -> rooms.items[position].room.let { open(it.room, it.title) } }
        }
        toolbar.inflateMenu(R.menu.rooms)
        toolbar.setOnMenuItemClickListener {
            if (it.itemId == R.id.new_chat) askForUser() else attempt { chat.logOut() }
            true
        }
    }

    override suspend fun watch() = coroutineScope {
        launch { leaveAtLogout() }
        launch { chat.status.collect { toolbar.subtitle = describe(it) } }
        chat.roomList.collect { all -> rooms.items = all.filter { it.room.hidden != true } }
    }

    private fun open(room: String, title: String) = startActivity(ConversationActivity.intent(this, room, title))

    private fun askForUser() {
        val form = layoutInflater.inflate(R.layout.new_chat, null)
        AlertDialog.Builder(this)
            .setTitle(R.string.new_chat)
            .setView(form)
            .setNegativeButton(android.R.string.cancel, null)
            .setPositiveButton(android.R.string.ok) { _, _ ->
                val user = "${form.findViewById<EditText>(R.id.user).text}".trim()
                if (user.isNotEmpty()) attempt { chat.openDirect(user).use { open(it.id, user) } }
            }
            .show()
    }
}
