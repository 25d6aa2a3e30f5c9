package madang

import kotlinx.coroutines.async
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.delay
import kotlinx.coroutines.launch
import kotlinx.serialization.json.JsonElement
import kotlinx.serialization.json.JsonObject
import madang.api.jsonOf
import madang.api.number
import madang.api.string
import org.junit.Assert.assertEquals
import org.junit.Assert.assertTrue
import org.junit.Rule
import org.junit.Test
import org.junit.rules.TemporaryFolder
import java.security.MessageDigest
import kotlin.io.encoding.Base64
import kotlin.random.Random

class UploadTest {
    @get:Rule val temporary = TemporaryFolder()
    private var starts = 0
    private var refusal: String? = null // The parts of the first upload get this code.

    @Test fun largeFilePassesALinkThatBreaks() = withNode(temporary.root) { url ->
        Meter(url, breaksAfter = 2_500_000).use { meter ->
            val store = MemoryStore()
            val chat = Chat(url, store, store, true, null, meter).apply { logIn("ann", "x") }
            val content = Random(1).nextBytes(20_000_000)
            val onlyStream = content.inputStream()
            val file = chat.open("r").upload("large") { onlyStream }
            chat.close()
            val bytes = meter.take()
            println("An upload of 20 MB took $bytes bytes, with ${meter.breaks} breaks.")
            assertEquals(MessageDigest.getInstance("SHA-256").digest(content).toHexString(), file.sha256)
            assertTrue("${meter.breaks}", meter.breaks.get() >= 8)
            assertTrue("$bytes", bytes <= 30_000_000)
        }
    }

    private suspend fun Room.uploadsWhole(size: Int) {
        val content = Random(size).nextBytes(size)
        val file = upload("a b&c=ü.bin") { content.inputStream() }
        assertEquals("a b&c=ü.bin", file.name)
        assertEquals(MessageDigest.getInstance("SHA-256").digest(content).toHexString(), file.sha256)
    }

    @Test fun passesAProxyThatRefusesPut() = withNode(temporary.root) { url ->
        Gateway(url) { method, _ -> 405.takeIf { method == "PUT" } }.use { gateway ->
            val chat = Chat(gateway.url, MemoryStore()).apply { logIn("ann", "x") }
            chat.open("r").uploadsWhole(600_000)
            chat.close()
            assertEquals(listOf(0), gateway.refused)
        }
    }

    @Test fun fastLinkNeedsFewRequests() = simulated {
        var requests = 0
        onPart = { part ->
            requests++
            progressAfter(part, 20_000_000)
        }
        start().loggedIn().open("r").upload("file") { ByteArray(20_000_000).inputStream() }
        assertEquals(9, requests)
    }

    @Test fun cancelledUploadFreesItsSlot() = simulated {
        kbit = 16
        var cancelled: String? = null
        onPart = { part ->
            if (part.string("cancel") == "true") cancelled = part.string("upload")
            progressAfter(part, 300_000)
        }
        val room = start().loggedIn().open("r")
        coroutineScope { launch { room.upload("file") { ByteArray(300_000).inputStream() } }.also { delay(20_000) }.cancel() }
        delay(5000)
        assertEquals("u", cancelled)
    }

    private fun progressAfter(part: JsonElement, size: Long): JsonObject {
        val offset = (part.number("offset") ?: 0) + Base64.decode(part.string("data").orEmpty()).size
        val file = jsonOf("id" to "stored").takeIf { offset == size }
        return jsonOf("upload" to "u", "offset" to offset, "file" to file, "code" to refusal.takeIf { starts == 1 })
    }

    /** Returns "stored" or the code of the failure. The event comes in the middle of an upload on the slowest link. */
    private suspend fun Network.uploadDespite(event: suspend (Chat) -> Unit): String = coroutineScope {
        kbit = 16
        starts = 0
        refusal = null
        onPart = { part ->
            if (part.string("upload") == null) starts++
            progressAfter(part, 300_000)
        }
        val chat = start().loggedIn()
        val upload = async { runCatching { chat.open("r").upload("file") { ByteArray(300_000).inputStream() }.id } }
        delay(60_000)
        event(chat)
        upload.await().getOrElse { (it as MadangException).code }
    }

    @Test fun continuesAfterATunnel() = listOf(true, false).forEach { hasAppend ->
        simulated {
            a.hasAppend = hasAppend
            val outcome = uploadDespite {
                a.state = State.SILENT
                delay(300_000)
                a.state = State.UP
            }
            assertEquals("stored" to 1, outcome to starts)
        }
    }

    @Test fun continuesIfAProxyRefusesPut() = simulated {
        assertEquals("stored" to 1, uploadDespite { a.hasAppend = false } to starts)
    }

    @Test fun startsAgainWithoutItsNode() = listOf("not_found", "no_quorum").forEach { code ->
        simulated { assertEquals("stored" to 2, uploadDespite { refusal = code } to starts) }
    }

    @Test fun failsAfterTenMinutesWithoutProgress() = simulated {
        assertEquals("offline", uploadDespite { a.state = State.DOWN })
        assertTrue("${uptime()}", uptime() in 660_000..690_000)
    }

    @Test fun endsWithItsUser() = simulated {
        assertEquals("unauthenticated", uploadDespite { it.logIn("bob", "password") })
    }
}
