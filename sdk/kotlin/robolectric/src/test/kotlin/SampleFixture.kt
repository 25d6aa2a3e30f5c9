package app

import android.widget.Toolbar
import kotlinx.coroutines.runBlocking
import madang.Chat
import madang.Delivery
import madang.Room
import madang.Status
import madang.android.SqliteStore
import madang.api.Calls
import madang.sample.ConversationActivity
import madang.sample.LoginActivity
import madang.sample.R
import madang.sample.RoomsActivity
import org.junit.After
import org.junit.Assert.assertEquals
import org.junit.runner.RunWith
import org.robolectric.RobolectricTestRunner
import org.robolectric.annotation.Config
import org.robolectric.annotation.GraphicsMode
import org.robolectric.shadows.ShadowToast
import java.io.File
import java.net.URI

/** A phone with examples/android, and other users. Screenshots go to target/screenshots. TestKotlinOnAndroid starts the node. */
@RunWith(RobolectricTestRunner::class)
@Config(sdk = [35], application = TestApp::class, qualifiers = "w360dp-h640dp-xhdpi")
@GraphicsMode(GraphicsMode.Mode.NATIVE)
abstract class SampleFixture {
    private val url = System.getProperty("madang.sample")!!
    protected val phone = Phone()
    protected val radio = Radio(URI(phone.app.serverUrl), URI(url))
    private val friends = ArrayList<Chat>()

    @After fun end() {
        val failure = ShadowToast.getTextOfLatestToast() // the sample shows each failure as a toast
        phone.app.end()
        runBlocking { friends.forEach { it.close() } }
        radio.close()
        assertEquals(null, failure)
    }

    protected fun friend(user: String) = Chat(url, SqliteStore(File(phone.app.cacheDir, user))).also {
        friends += it
        runBlocking { it.logIn(user, "x") }
        it.resume()
        shows(Status.ONLINE) { it.status.value }
    }

    protected fun Chat.create(room: String, name: String, vararg members: String) = runBlocking {
        call(Calls.roomCreate(room = room, name = name, members = members.toList()))
        open(room)
    }

    /** Lets a room show the presence and the deliveries of a user whom another has added. */
    protected fun accept(user: String, room: String) = runBlocking {
        Chat(url, SqliteStore(File(phone.app.cacheDir, "$user-accepts"))).run {
            logIn(user, "x")
            resume()
            call(Calls.roomJoin(room = room))
            close()
        }
    }

    protected fun Room.says(vararg texts: String) {
        runBlocking { texts.forEach { send(it) } }
        shows(true) { messages.value.all { it.delivery == Delivery.SENT && it.entry.n > 0 } }
    }

    protected fun rooms() = phone.rows(R.id.title, R.id.preview, R.id.waiting, R.id.refused, R.id.unread)

    /** Returns the messages on the screen, without the events. */
    protected fun bubbles() = phone.rows(R.id.writer, R.id.text, R.id.details).filter { it.isNotEmpty() }

    protected fun submitLogin(user: String) {
        phone.type(R.id.user, user)
        phone.type(R.id.password, "x")
        phone.tap(R.id.log_in)
    }

    protected fun logIn(user: String) {
        phone.launch()
        phone.follow(LoginActivity::class.java)
        submitLogin(user)
        phone.follow(RoomsActivity::class.java)
        shows("Chats") { phone.toolbar }
    }

    protected fun openFirstRoom() {
        phone.tapRow(0)
        phone.follow(ConversationActivity::class.java)
    }

    protected fun send(text: String) {
        phone.type(R.id.draft, text)
        phone.tap(R.id.send)
    }

    protected fun choose(item: Int) = phone.view<Toolbar>(R.id.toolbar).menu.performIdentifierAction(item, 0)
}
