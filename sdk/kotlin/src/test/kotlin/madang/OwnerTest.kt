package madang

import kotlinx.coroutines.async
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.delay
import madang.api.Calls
import org.junit.Assert.assertEquals
import org.junit.Assert.assertFalse
import org.junit.Rule
import org.junit.Test
import org.junit.rules.TemporaryFolder

/** Nothing of one user happens in the name of another. */
class OwnerTest {
    @get:Rule val temporary = TemporaryFolder()

    private suspend fun codeOf(work: suspend () -> Any) = (runCatching { work() }.exceptionOrNull() as MadangException?)?.code

    @Test fun tokenOfAnotherUserIsNeitherUsedNorSaved() = withNode(temporary.root) { url ->
        for (wasOnline in listOf(false, true)) {
            val store = MemoryStore()
            var token = tokenOf(url, "ann")!!
            Chat(url, store, issuer = { token }).apply { logIn("ann") }.apply { if (wasOnline) connect() }.close()
            val chat = Chat(url, store, issuer = { token })
            val room = chat.open("r").apply { send("of Ann") }
            for (other in listOf("shop/ann", "bob")) {
                token = tokenOf(url, other)!!
                assertEquals("unauthenticated", codeOf { room.upload("file") { "of Ann".byteInputStream() } })
            }
            chat.resume()
            shows(Status.LOGGED_OUT) { chat.status.value }
            assertEquals(1, chat.unsent.value)
            assertFalse(store.values.values.any { token in it })
            chat.close()
        }
    }

    @Test fun savedRoomsStayClosedAfterTheTokenOfAnotherUser(): Unit = withNode(temporary.root) { url ->
        val store = MemoryStore()
        var token = tokenOf(url, "ann")!!
        fun start() = Chat(url, store, issuer = { token })
        start().apply { logIn("ann") }.apply { open("r").send("of Ann") }.close()
        token = tokenOf(url, "bob")!!
        val refused = start().apply { resume() }
        shows(Status.LOGGED_OUT) { refused.status.value }
        refused.close()

        val ofBob = start()
        assertEquals("unauthenticated", codeOf { ofBob.open("r") })
        token = tokenOf(url, "ann")!!
        ofBob.logIn("ann")
        ofBob.close()

        val ofAnn = start()
        val room = ofAnn.open("r")
        shows(listOf("of Ann")) { room.messages.value.map { it.text } }
        ofAnn.close()
    }

    @Test fun savedRoomsStayClosedIfOnlyAnUploadHasMetTheOtherUser(): Unit = withNode(temporary.root) { url ->
        for (other in listOf("shop/ann", "bob")) {
            val store = MemoryStore()
            var token = tokenOf(url, "ann")!!
            fun start() = Chat(url, store, issuer = { token })
            val ofAnn = start().apply { logIn("ann") }
            token = tokenOf(url, other)!!
            assertEquals("unauthenticated", codeOf { ofAnn.open("r").upload("file") { "of Ann".byteInputStream() } })
            ofAnn.close()

            val ofOther = start()
            assertEquals("unauthenticated", codeOf { ofOther.open("r") })
            ofOther.close()
        }
    }

    @Test fun nameOfTheLoginNeedNotBeTheId(): Unit = withNode(temporary.root) { url ->
        val chat = Chat(url, MemoryStore(), issuer = { tokenOf(url, "ann")!! }).apply { logIn("me") }
        assertEquals(2L, chat.open("r").upload("file") { "hi".byteInputStream() }.size)
        assertEquals("ann", chat.connect().user.value)
        chat.close()
    }

    @Test fun waitingCallEndsWithItsUser() = simulated {
        a.state = State.FULL
        val chat = start().apply { logIn("bob", "password") }
        coroutineScope {
            val code = async { codeOf { chat.call(Calls.roomJoin(room = "r")) } }
            delay(1000)
            chat.logIn("ann", "password")
            a.state = State.UP
            assertEquals("unauthenticated", code.await())
        }
    }
}
