package app

import android.app.AlertDialog
import android.view.View
import android.widget.EditText
import android.widget.ListView
import kotlinx.coroutines.runBlocking
import madang.Status
import madang.api.Calls
import madang.sample.ConversationActivity
import madang.sample.LoginActivity
import madang.sample.R
import madang.sample.RoomsActivity
import org.junit.Assert.assertEquals
import org.junit.Assert.assertFalse
import org.junit.Assert.assertNotSame
import org.junit.Test
import org.robolectric.shadows.ShadowAlertDialog

/** Uses the login, the room list and text messages of the sample. */
class SampleTest : SampleFixture() {
    @Test fun showsUnreadCountsTypingAndReceipts() {
        logIn("ann")
        val bob = friend("bob")
        val mina = friend("mina")
        mina.create("books", "Book club", "ann").says("Chapter nine for Thursday?")
        runBlocking { mina.openDirect("ann") }.says("I found your umbrella", "It is at the front desk")
        val trip = bob.create("trip", "Weekend trip", "ann", "mina")
        accept("ann", "trip")
        val atMina = runBlocking { mina.open("trip") }
        trip.says("The cabin is booked!", "Two nights, right by the lake")
        atMina.says("Wonderful. Who can drive?")
        val others = listOf("mina | It is at the front desk | 2", "Book club | mina: Chapter nine for Thursday? | 1")
        shows(listOf("Weekend trip | mina: Wonderful. Who can drive? | 3") + others, ::rooms)
        phone.screenshot("rooms")

        openFirstRoom()
        val earlier = listOf("bob | The cabin is booked!", "Two nights, right by the lake", "mina | Wonderful. Who can drive?")
        shows(earlier, ::bubbles)
        shows("Weekend trip | 3 members, 3 here") { phone.toolbar }
        shows(listOf("ann")) { atMina.run { receipts.value.readBy(messages.value.last()) } }
        assertFalse(phone.view<View>(R.id.send).isEnabled)
        val answer = "I can. Shall we leave at eight?"
        shows(setOf("ann")) {
            phone.type(R.id.draft, answer)
            trip.typing.value
        }
        phone.tap(R.id.send)
        shows(earlier + "$answer | Delivered", ::bubbles)
        assertEquals("", phone.text(R.id.draft))
        for ((i, room) in listOf(trip, atMina).withIndex()) {
            shows(answer) { room.messages.value.last().text }
            room.markRead(room.messages.value.last())
            shows(earlier + "$answer | Read by ${i + 1}", ::bubbles)
        }
        shows("bob is typing…") {
            trip.type()
            phone.text(R.id.note)
        }
        phone.screenshot("conversation")
        trip.says("Eight is fine")
        shows("bob | Eight is fine" to "") { bubbles().last() to phone.text(R.id.note) }
        phone.configure("+night")
        shows("bob | Eight is fine") { bubbles().lastOrNull() }
        phone.screenshot("dark")

        phone.goBack()
        shows(listOf("Weekend trip | bob: Eight is fine") + others, ::rooms)
        shows(2) { trip.online.value.count.toInt() } // the screen has closed its room
        assertEquals(1, radio.opened.get())
    }

    @Test fun rotationKeepsDraftHistoryAndConnection() {
        logIn("cat")
        val room = friend("dan").create("long", "Long", "cat").apply { says(*Array(60) { "${it + 1}" }) }
        shows(listOf("Long | dan: 60 | 60"), ::rooms)
        runBlocking { friend("cat").open("long") }.apply {
            shows("60") { messages.value.lastOrNull()?.text }
            markRead(messages.value.last()) // on another device, so that the room opens at its end
        }
        shows(listOf("Long | dan: 60"), ::rooms)
        openFirstRoom()
        val list = { phone.view<ListView>(R.id.list) }
        shows(50 to "60") { list().count to bubbles().lastOrNull() }
        phone.scrollTo(0)
        shows(61 to "11") { list().count to bubbles().first() } // the older page, with one event, does not move the screen
        phone.type(R.id.draft, "Half a thought")

        val before = phone.screen
        phone.configure("+land")
        assertNotSame(before, phone.screen)
        assertEquals("Half a thought", phone.text(R.id.draft))
        assertEquals(61, list().count)
        shows("11") { bubbles().firstOrNull() }
        phone.screenshot("rotated")
        phone.tap(R.id.send)
        shows("Half a thought") { room.messages.value.last().text }
        shows("Half a thought | Delivered") { bubbles().last() }
        assertEquals(1 to 0, radio.opened.get() to radio.closed.get())
    }

    @Test fun backgroundEndsTheConnectionAndReadsNothing() {
        logIn("eve")
        val fay = friend("fay")
        val room = runBlocking { fay.openDirect("eve") }.apply { says("Hello") }
        shows(listOf("fay | Hello | 1"), ::rooms)
        openFirstRoom()
        shows("fay | In this chat") { phone.toolbar }
        val readers = { room.receipts.value.readBy(room.messages.value.last()) }
        shows(listOf("eve"), readers)

        phone.toBackground()
        shows(Status.PAUSED to 1) { phone.app.chat.status.value to radio.closed.get() }
        phone.findNetwork()
        room.says("Still there?")
        shows(1L) { room.online.value.count }
        assertEquals(emptyList<String>(), readers())
        assertEquals(Status.PAUSED to 1, phone.app.chat.status.value to radio.opened.get())

        phone.toForeground()
        shows(listOf("Hello", "Still there?"), ::bubbles)
        shows(listOf("eve"), readers)
        assertEquals(2, radio.opened.get())
    }

    @Test fun startsOfflineFromItsStore() {
        logIn("gil")
        val hal = friend("hal")
        hal.create("garden", "Garden", "gil").says("The tomatoes are ripe")
        val room = runBlocking { hal.openDirect("gil") }.apply { says("Are you on the train?") }
        val garden = "Garden | hal: The tomatoes are ripe | 1"
        shows(listOf("hal | Are you on the train? | 1", garden), ::rooms)
        openFirstRoom()
        shows(listOf("gil")) { room.receipts.value.readBy(room.messages.value.last()) }
        phone.toBackground()
        shows(Status.PAUSED) { phone.app.chat.status.value }

        radio.isOn = false
        phone.restart()
        shows(listOf("hal | Are you on the train?", garden), ::rooms)
        assertEquals("Chats | Connecting…", phone.toolbar)
        openFirstRoom()
        shows(listOf("Are you on the train?"), ::bubbles)
        send("Yes, in a tunnel")
        shows(listOf("Are you on the train?", "Yes, in a tunnel | Sending…"), ::bubbles)
        phone.screenshot("offline")
        assertEquals(1, radio.opened.get())

        radio.isOn = true
        phone.findNetwork()
        shows(listOf("Are you on the train?", "Yes, in a tunnel")) { room.messages.value.map { it.text } }
        room.markRead(room.messages.value.last())
        shows(listOf("Are you on the train?", "Yes, in a tunnel | Read"), ::bubbles)
    }

    @Test fun logsInStartsAChatAndLogsOut() {
        radio.isOn = false
        phone.launch()
        phone.follow(LoginActivity::class.java)
        phone.screenshot("login")
        submitLogin("ivy")
        shows("The server does not respond. Check your network.") { phone.text(R.id.problem) }
        radio.isOn = true
        submitLogin("ivy")
        phone.follow(RoomsActivity::class.java)
        shows(true) { phone.view<View>(R.id.empty).isShown }

        val jo = friend("jo")
        choose(R.id.new_chat)
        ShadowAlertDialog.getLatestAlertDialog().apply {
            findViewById<EditText>(R.id.user).setText("jo")
            getButton(AlertDialog.BUTTON_POSITIVE).performClick()
        }
        phone.follow(ConversationActivity::class.java)
        send("Hi Jo")
        shows(listOf("Hi Jo")) { jo.rooms.value.map { it.last?.text } }
        runBlocking { jo.call(Calls.roomJoin(room = "dm~ivy~jo")) } // Only an accepted room reports deliveries.
        shows(listOf("Hi Jo | Delivered"), ::bubbles)

        runBlocking { jo.call(Calls.blocksAdd(user = "ivy")) }
        send("Hello?")
        shows(listOf("Hi Jo | Delivered", "Hello? | Not sent. Tap for details."), ::bubbles)
        phone.tapRow(1)
        ShadowAlertDialog.getLatestAlertDialog().getButton(AlertDialog.BUTTON_NEGATIVE).performClick()
        shows(listOf("Hi Jo | Delivered"), ::bubbles)

        phone.goBack()
        choose(R.id.log_out)
        phone.follow(LoginActivity::class.java)
        assertEquals(Status.LOGGED_OUT, phone.app.chat.status.value)
    }
}
