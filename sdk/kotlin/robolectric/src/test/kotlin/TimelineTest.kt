package app

import android.view.View
import android.view.inputmethod.EditorInfo
import android.widget.EditText
import android.widget.ListView
import kotlinx.coroutines.runBlocking
import madang.api.Calls
import madang.sample.R
import madang.sample.SearchActivity
import org.junit.Assert.assertEquals
import org.junit.Assert.assertFalse
import org.junit.Assert.assertTrue
import org.junit.Test

/** Opens a room of the sample at a search result and at its first unread message, and shows events. */
class TimelineTest : SampleFixture() {
    private val list get() = phone.view<ListView>(R.id.list)

    private fun timeline() = phone.rows(R.id.first_unread, R.id.event, R.id.text)

    private fun notes(numbers: IntRange) = numbers.map { "Note $it" }.toTypedArray()

    private fun search(words: String) {
        phone.type(R.id.query, words)
        phone.view<EditText>(R.id.query).onEditorAction(EditorInfo.IME_ACTION_SEARCH)
    }

    @Test fun opensAtASearchResultAndPagesBothWays() {
        logIn("oli")
        val room = friend("pia").create("office", "Office", "oli")
        room.says(*notes(1..40), "The door code is 4711", *notes(41..130))
        shows(listOf("Office | pia: Note 130 | 99+"), ::rooms)
        openFirstRoom()
        shows(true) { "New messages | Note 1" in timeline() }
        choose(R.id.search)
        phone.follow(SearchActivity::class.java)
        search("window")
        shows("No messages found") { phone.text(R.id.note) }
        shows(listOf("pia | The door code is 4711")) {
            if (list.count == 0) search("door code") // The node indexes in the background.
            phone.rows(R.id.writer, R.id.text)
        }
        phone.screenshot("search")

        openFirstRoom()
        shows(true) { timeline().containsAll(listOf("Note 40", "The door code is 4711", "Note 41")) }
        assertEquals(50, list.count)
        assertTrue(phone.view<View>(R.id.newest).isShown)
        phone.screenshot("search-result")

        phone.scrollTo(0)
        shows(66 to "Note 16") { list.count to timeline().first() } // a page does not move the screen
        phone.scrollTo(65)
        shows(116 to "Note 64") { list.count to timeline().last() }
        phone.scrollTo(115)
        shows(132 to "Note 114") { list.count to timeline().last() }
        shows(false) { phone.view<View>(R.id.newest).isShown }
        shows(16L) { phone.app.chat.rooms.value.single().unread }

        phone.goBack()
        openFirstRoom()
        shows(true) { "The door code is 4711" in timeline() }
        phone.tap(R.id.newest)
        shows("Note 130") { timeline().lastOrNull() }
        room.says("Note 131")
        shows("Note 131") { timeline().last() }
        assertFalse(phone.view<View>(R.id.newest).isShown)
    }

    @Test fun opensAtTheFirstUnreadMessage() {
        logIn("quinn")
        val room = friend("ravi").create("minutes", "Minutes", "quinn").apply { says(*notes(1..3)) }
        shows(listOf("Minutes | ravi: Note 3 | 3"), ::rooms)
        openFirstRoom()
        shows(listOf("Note 1", "Note 2", "Note 3")) { phone.rows(R.id.text).drop(1) }
        phone.goBack()
        shows(listOf("Minutes | ravi: Note 3"), ::rooms)

        room.says(*notes(4..63))
        shows(listOf("Minutes | ravi: Note 63 | 60"), ::rooms)
        openFirstRoom()
        shows("New messages | Note 4") { timeline().firstOrNull() }
        phone.screenshot("first-unread")
        val unseen = 60 - timeline().size
        phone.goBack()
        shows(listOf("Minutes | ravi: Note 63 | $unseen"), ::rooms)
    }

    @Test fun showsJoinsAndAnnouncements() {
        logIn("sam")
        val owner = friend("tia")
        val guest = friend("uma")
        runBlocking {
            owner.call(Calls.roomCreate(room = "choir", kind = "public", name = "Choir", members = listOf("sam")))
            owner.open("choir")
        }.says("Welcome, Sam")
        shows(listOf("Choir | tia: Welcome, Sam | 1"), ::rooms)
        openFirstRoom()
        val earlier = listOf("tia added sam", "New messages | Welcome, Sam")
        shows(earlier, ::timeline)

        runBlocking {
            guest.call(Calls.roomJoin(room = "choir"))
            guest.open("choir")
        }.says("Hello, everyone")
        runBlocking {
            owner.call(Calls.modAnnounce(room = "choir", text = "The rehearsal starts at seven"))
            guest.call(Calls.roomLeave(room = "choir"))
        }
        val later = listOf("uma joined", "Hello, everyone", "tia announced: The rehearsal starts at seven", "uma left")
        shows(earlier + later, ::timeline)
        phone.screenshot("events")
    }
}
