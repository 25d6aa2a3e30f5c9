package app

import android.app.Application
import android.database.sqlite.SQLiteDatabase
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withTimeout
import kotlinx.coroutines.withTimeoutOrNull
import kotlinx.coroutines.yield
import madang.Chat
import madang.Delivery
import madang.Draft
import madang.MadangException
import madang.Room
import madang.Status
import madang.android.SqliteStore
import madang.api.Calls
import org.junit.Assert.assertEquals
import org.junit.Assert.assertFalse
import org.junit.Assert.assertTrue
import org.junit.Test
import org.junit.runner.RunWith
import org.robolectric.RobolectricTestRunner
import org.robolectric.RuntimeEnvironment
import org.robolectric.annotation.Config
import java.io.File
import java.net.HttpURLConnection
import java.net.URI

/** Uses the installed SDK with Android's own SQLite. TestKotlinOnAndroid starts the node. */
@RunWith(RobolectricTestRunner::class)
@Config(sdk = [35], application = Application::class)
class AndroidTest {
    private val url = System.getProperty("madang.url")!!
    private val context = RuntimeEnvironment.getApplication()

    private fun fileOf(phone: String) = File(context.noBackupFilesDir, phone)

    private fun story(steps: suspend CoroutineScope.() -> Unit) = runBlocking { withTimeout(300_000, steps) }

    /** Runs one life of the app's process. Without a user it stays paused. */
    private suspend fun app(phone: String, user: String? = null, life: suspend (Chat) -> Unit) = SqliteStore(fileOf(phone)).use {
        val chat = Chat(url, it)
        try {
            if (user != null) chat.apply { logIn(user, "x") }.resume()
            life(chat)
        } finally {
            chat.close()
        }
    }

    private suspend fun <T> StateFlow<T>.until(holds: (T) -> Boolean) {
        withTimeoutOrNull(60_000) { first(holds) } ?: error("The value stays $value.")
    }

    private suspend fun Room.shows(vararg texts: String?) =
        messages.until { all -> all.map { it.text } == texts.toList() && all.all { it.delivery == Delivery.SENT } }

    private suspend fun refusal(act: suspend () -> Any) = runCatching { act() }.exceptionOrNull() as MadangException

    private fun post(path: String, token: String? = null) =
        (URI("$url/api/v1$path").toURL().openConnection() as HttpURLConnection).apply {
            doOutput = true
            setChunkedStreamingMode(0)
            if (token != null) setRequestProperty("Authorization", "Bearer $token")
        }

    private fun tokenOf(user: String) = post("/auth/login").run {
        outputStream.write("""{"user":"$user","password":"x"}""".toByteArray())
        inputStream.reader().readText().split('"')[3]
    }

    @Test fun runsTheManual() = story {
        val url = System.getProperty("madang.manual")!!
        val chat = Chat(url, SqliteStore(File(context.noBackupFilesDir, "chat.db")))
        chat.logIn("ann", "secret") // only once; later starts have the stored login
        chat.resume()
        val room = chat.open("lobby")
        val screen = launch { room.messages.collect { all -> println(all.map { it.text }) } }
        room.send("Good morning")
        room.shows("Good morning")
        screen.cancel()
        chat.close()
        val manual = File("../../../docs/build/kotlin.md").readText().substringAfter("```kotlin\n").substringBefore("\n```")
        assertTrue(manual.prependIndent("        ") in File("src/test/kotlin/AndroidTest.kt").readText())
    }

    @Test fun storesMoreThanACursorHolds() {
        val long = "한👍\u0000".repeat(700_000)
        SqliteStore(fileOf("large")).use { it["long"] = long }
        SqliteStore(fileOf("large")).use {
            assertTrue(long == it["long"])
            it["long"] = ""
            assertEquals(listOf("", null, "long"), listOf(it["long"], it["other"]) + it.keys())
        }
    }

    /** Release 0.4.0 writes this table, with parts in UTF-8. GoldenTest of the SDK checks the keys and values. */
    @Test fun readsTheTableOfTheFirstRelease() {
        SQLiteDatabase.openOrCreateDatabase(fileOf("released"), null).use {
            it.execSQL("CREATE TABLE madang (name TEXT, start INTEGER, part BLOB, PRIMARY KEY (name, start))")
            it.execSQL("INSERT INTO madang VALUES ('key', 524288, x'959c'), ('key', 0, x'61ed')")
        }
        SqliteStore(fileOf("released")).use { assertEquals(listOf("a한", "key"), listOf(it["key"]) + it.keys()) }
    }

    @Test fun keepsMessagesAndOutboxUntilTheLogout() = story {
        app("phone", "bob") { chat ->
            chat.openDirect("cat").apply { send("first secret") }.messages.until { it.single().entry.n == 1L }
            chat.rooms.until { it.size == 1 }
        }
        app("other", "cat") { it.openDirect("bob").apply { send("missed") }.shows("first secret", "missed") }
        app("phone") { it.openDirect("cat").apply { shows("first secret") }.send("offline") }
        app("phone") { chat ->
            val room = chat.openDirect("cat")
            assertEquals(1, chat.unsent.value)
            chat.resume()
            room.shows("first secret", "missed", "offline")
            chat.rooms.until { it.single().unread == 1L }
            chat.logOut()
            assertTrue(refusal { room.send("late") } is MadangException.Unauthenticated)
        }
        val files = context.noBackupFilesDir.listFiles()!!.filter { it.name.startsWith("phone") }
        assertFalse(files.any { "first secret" in it.readText() })
        app("phone") { chat -> chat.status.until { it == Status.LOGGED_OUT } }
    }

    @Test fun uploadsAndRefusals() = story {
        app("phone", "dan") { chat ->
            val room = chat.open("files")
            val file = room.upload("메모 1.txt") { "content".byteInputStream() }
            room.send(Draft("look", listOf(file)))
            room.shows("look")
            assertEquals("메모 1.txt", room.messages.value[0].entry.files!![0].name)
            assertEquals("content", URI(room.fileUrl(file.id)!!).toURL().readText())
            assertEquals("too_large", refusal { room.upload("large") { ByteArray(1_100_000).inputStream() } }.code)
            assertTrue(refusal { chat.call(Calls.roomGet(room = "none")) } is MadangException.NotFound)
            for (size in listOf(263_000, 3_000_000)) room.send("x".repeat(size))
            room.messages.until { all -> all.count { it.problem?.code == "too_large" } == 2 }
            room.messages.value.forEach { room.discard(it) }
            room.shows("look")
        }
    }

    @Test fun pagesReactionsTypingAndStreams() = story {
        val texts = Array(60) { "$it" }
        app("phone", "eve") { eve ->
            val first = eve.open("busy").apply { texts.forEach { send(it) } }.apply { shows(*texts) }
            app("other", "fay") { fay ->
                val room = fay.open("busy").apply { messages.until { it.size == 50 } }
                assertFalse(room.loadOlder())
                room.shows(*texts)
                room.type()
                first.typing.until { it == setOf("fay") }
                for (each in listOf(first, room)) each.react(each.messages.value[0], "👍")
                for (each in listOf(first, room)) each.messages.until { it[0].entry.reactions == mapOf("👍" to 2L) }
                val stream = post("/rooms/busy/messages/stream", tokenOf("bot"))
                for ((piece, shown) in listOf("안녕" to "안녕", " you" to "안녕 you")) {
                    stream.outputStream.apply { write(piece.toByteArray()) }.flush()
                    room.shows(*texts, shown)
                }
                assertEquals(201, stream.responseCode)
                room.messages.until { it.last().run { !isStreaming && !isEdited && text == "안녕 you" } }
                assertEquals(mapOf("👍" to 2L), room.messages.value[0].entry.reactions)
            }
        }
    }

    @Test fun loadsTheLargestMessage() = story {
        val long = "x".repeat(256 * 1024 - 100)
        app("phone", "ivy") { ivy ->
            val room = ivy.open("long").apply { send("short") }.apply { messages.until { it.single().entry.n == 1L } }
            room.close()
            val synced = ivy.open("long").apply { loadOlder() }
            ivy.pause()
            ivy.status.until { it == Status.PAUSED }
            app("other", "jo") { it.open("long").apply { send(long) }.messages.until { all -> all.last().seq == 2L } }
            ivy.resume()
            synced.shows("short", long)
        }
        app("third", "jo") { it.open("long").shows("short", long) }
    }

    @Test fun pagesThroughMoreTextThanARoomKeeps() = story {
        val token = tokenOf("admin")
        repeat(36) {
            val request = post("/rooms/heavy/messages", token).apply { setRequestProperty("Content-Type", "text/plain") }
            request.outputStream.write("x".repeat(250_000).toByteArray())
            assertEquals(201, request.responseCode)
        }
        app("phone", "max") { chat ->
            val room = chat.open("heavy").apply { messages.until { it.isNotEmpty() } }
            assertTrue((1..36).any { !room.loadOlder() })
            assertEquals(36, room.messages.value.size)
        }
    }

    @Test fun newDeviceNameEndsTheOldLogin() = story {
        app("phone") { chat ->
            for (device in listOf("old phone", "new phone")) chat.logIn("ned", "x", device)
            chat.resume()
            while (chat.call(Calls.devicesList()).devices.map { it.device } != listOf("new phone")) delay(100)
        }
    }

    @Test fun tokenOfAnotherUserSendsNoOutbox() = story {
        var user = "kim"
        val chat = Chat(url, SqliteStore(fileOf("phone")), issuer = { tokenOf(user) }).apply { resume() }
        chat.logIn("kim")
        chat.status.until { it == Status.ONLINE }
        chat.pause()
        chat.status.until { it == Status.PAUSED }
        chat.open("private").send("of Kim")
        user = "lee"
        chat.resume()
        chat.status.until { it == Status.LOGGED_OUT }
        assertEquals(1, chat.unsent.value)
        chat.logIn("lee")
        assertEquals("not_found", refusal { chat.call(Calls.roomGet(room = "private")) }.code)
        assertEquals(0, chat.unsent.value)
        chat.close()
    }

    @Test fun pushTokenFollowsTheLogin() = story {
        suspend fun Chat.pushTokens() = call(Calls.devicesList()).devices.flatMap { it.push.orEmpty() }.map { it.token }
        val chat = Chat(url, SqliteStore(fileOf("phone")), issuer = { tokenOf("hal") }).apply { resume() }
        chat.setPushToken("fcm", "abc")
        for ((user, password) in listOf("gil" to "x", "hal" to null)) {
            chat.logIn(user, password)
            while (chat.pushTokens() != listOf("abc")) yield()
            chat.logOut()
            app("other", user) { assertEquals(emptyList<String>(), it.pushTokens()) }
        }
        chat.close()
    }
}
