package madang

import kotlinx.serialization.Serializable
import madang.api.Calls
import madang.api.json
import madang.api.string
import org.junit.Assert.assertEquals
import org.junit.Assume.assumeTrue
import org.junit.Rule
import org.junit.Test
import org.junit.rules.TemporaryFolder
import java.io.File
import java.io.InputStream
import java.io.RandomAccessFile
import java.util.Base64
import java.util.zip.GZIPInputStream
import java.util.zip.GZIPOutputStream

/** Fixture has the store of an app, what the app showed, and the data directory of its node. */
@Serializable
private class Fixture(
    val savedAt: Long,
    val url: String,
    val store: Map<String, String>,
    val screen: List<String>,
    val files: List<PackedFile>,
    val deviceAhead: Long = 0, // ms by which the clock of the device was ahead of the node's
    val lockedStore: Map<String, String>? = null, // the store of an app whose issuer returned another user's token
)

/** The log allocates megabytes of zeros, so [data] has none at its end. */
@Serializable
private class PackedFile(val path: String, val size: Long, val data: String)

/** Today's SDK opens the store that the SDK of each release has written, with today's node on the data of that time. */
class GoldenTest {
    @get:Rule val temporary = TemporaryFolder()

    @Test fun record() {
        val to = System.getenv("MADANG_GOLDEN")
        assumeTrue("only scripts/golden.sh runs this", to != null)
        val (dir, store) = temporary.newFolder() to MemoryStore()
        val locked = MemoryStore()
        val (url, screen) = withNode(dir) { url -> url to talk(url, store).also { lockOut(url, locked) } }
        val files = dir.walk().filter { it.isFile }.map { file ->
            val bytes = file.readBytes()
            val data = Base64.getEncoder().encodeToString(bytes.copyOf(bytes.indexOfLast { it != 0.toByte() } + 1))
            PackedFile(file.toRelativeString(dir), file.length(), data)
        }
        val savedAt = System.currentTimeMillis() + DEVICE_AHEAD
        val fixture = Fixture(savedAt, url, store.values, screen, files.toList(), DEVICE_AHEAD, locked.values)
        GZIPOutputStream(File(to, FIXTURE).outputStream()).writer().use { it.write(json.encodeToString(fixture)) }
        opens(File(to, FIXTURE))
    }

    /** Leaves a logout of cat that has not reached the node, and of ann a push token, read marks and two messages. */
    private suspend fun talk(url: String, store: Store): List<String> {
        val bob = Chat(url, MemoryStore()).apply { logIn("bob", "x") }.apply { resume() }
        bob.call(Calls.roomCreate(room = "fruit", kind = "private", name = "Fruit", members = listOf("ann")))
        val his = bob.open("fruit").apply { send("apple") }
        val losesLogouts = object : Platform() {
            override fun now() = super.now() + DEVICE_AHEAD

            override suspend fun request(url: String, token: String?, type: String, body: (() -> InputStream)?) =
                if (url.endsWith("/logout")) throw offline("lost") else super.request(url, token, type, body)
        }
        val ann = Chat(url, store, store, true, null, losesLogouts)
        for (user in listOf("cat", "ann")) ann.logIn(user, "x", "phone")
        ann.resume()
        val room = ann.open("fruit")
        shows(listOf("apple")) { room.messages.value.map { it.text } }
        room.send("pear")
        shows(2) { his.messages.value.size }
        his.send("plum")
        room.send(Draft("refused", mentions = listOf("no user")))
        shows(listOf("apple", "pear", "plum", "refused")) { room.messages.value.map { it.text } }
        shows(Delivery.REFUSED to "plum") { room.messages.value.last().delivery to ann.rooms.value.single().last?.text }
        bob.call(Calls.roomCreate(room = "nuts", kind = "private", members = listOf("ann")))
        val nuts = bob.open("nuts").apply { send("which one?") }
        shows(Delivery.SENT) { nuts.messages.value.singleOrNull()?.delivery }
        val root = nuts.messages.value.single().seq
        nuts.send(Draft("walnut", thread = root, mentions = listOf("ann")))
        val thread = ann.open("nuts").openThread(root)
        shows(listOf("walnut")) { thread.messages.value.map { it.text } }
        shows(1L) { ann.rooms.value.find { it.room == "nuts" }?.mentions }
        ann.pause()
        shows(Status.PAUSED) { ann.status.value }
        ann.setPushToken("fcm", "token of the phone")
        thread.markRead(thread.messages.value.single())
        room.markRead(room.messages.value[2])
        room.send("unsent")
        return screenOf(ann, room).also { listOf(ann, bob).forEach { it.close() } }
    }

    /** Leaves an unsent message of dan in a store that only logIn opens. */
    private suspend fun lockOut(url: String, store: Store) {
        var user = "dan"
        val chat = Chat(url, store, issuer = { tokenOf(url, user)!! }).apply { logIn("dan") }
        chat.open("notes").send("of Dan")
        user = "bob"
        chat.resume()
        shows(Status.LOGGED_OUT) { chat.status.value }
        chat.close()
    }

    private suspend fun staysLocked(url: String, store: Store, platform: Platform) {
        val chat = Chat(url, store, store, true, { tokenOf(url, "dan")!! }, platform)
        shows(Status.LOGGED_OUT) { chat.status.value }
        chat.logIn("dan")
        assertEquals(listOf("of Dan"), chat.open("notes").messages.value.map { it.text })
        chat.close()
    }

    @Test fun opensTheStoreOfEachRelease() {
        assumeTrue("it needs the binary of make build", binary.exists() && System.getenv("MADANG_GOLDEN") == null)
        val releases = File("../../internal/test/golden/testdata").listFiles()!!.filter { it.name !in WITHOUT_SDK }
        check(releases.isNotEmpty())
        releases.forEach { opens(it.resolve(FIXTURE)) }
    }

    private fun opens(file: File) {
        val fixture = json.decodeFromString<Fixture>(GZIPInputStream(file.inputStream()).reader().use { it.readText() })
        val dir = temporary.newFolder()
        for (packed in fixture.files) {
            RandomAccessFile(dir.resolve(packed.path).apply { parentFile.mkdirs() }, "rw").use {
                it.write(Base64.getDecoder().decode(packed.data))
                it.setLength(packed.size)
            }
        }
        // Two hours later the token has expired, so the SDK needs its refresh token. The outbox lasts for three days.
        val shift = fixture.savedAt + 7_200_000 - System.currentTimeMillis()
        val platform = object : Platform() {
            override fun now() = super.now() + shift
        }
        withNode(dir) { url ->
            fun storeOf(saved: Map<String, String>) =
                MemoryStore().apply { saved.mapKeysTo(values) { it.key.replace(fixture.url, url) } }
            val store = storeOf(fixture.store)
            val migrating = Chat(url, store, store, true, null, platform)
            migrating.open("fruit").use { assertEquals(fixture.screen, screenOf(migrating, it)) }
            assertEquals(-fixture.deviceAhead.toDouble(), platform.nodeClock.skew.toDouble(), 60_000.0)
            migrating.close()
            assertEquals(null, store["$url user/rooms"])
            val ann = Chat(url, store, store, true, null, platform)
            val room = ann.open("fruit")
            assertEquals(fixture.screen, screenOf(ann, room))
            val cat = Chat(url, MemoryStore()).apply { logIn("cat", "x") }.apply { resume() }
            val isLoggedIn = suspend { cat.call(Calls.devicesList()).devices.any { it.device == "phone" } }
            assertEquals(true, isLoggedIn())
            ann.resume()
            shows(false, isLoggedIn)
            shows(listOf("apple", "pear", "plum", "unsent")) {
                ann.call(Calls.history(room = "fruit")).messages.mapNotNull { it.data.string("text") }
            }
            shows(listOf("phone fcm")) {
                ann.call(Calls.devicesList()).devices.flatMap { row -> row.push.orEmpty().map { "${row.device} ${it.provider}" } }
            }
            if (file.parentFile.name != WITHOUT_THREADS) {
                shows(0L) { ann.call(Calls.threadsList(room = "nuts")).messages.single().answers!!.unread ?: 0L }
            }
            listOf(ann, cat).forEach { it.close() }
            fixture.lockedStore?.let { staysLocked(url, storeOf(it), platform) }
        }
    }

    private fun screenOf(chat: Chat, room: Room) = listOf("${chat.user.value} ${chat.status.value} ${chat.unsent.value}") +
        chat.rooms.value.map { "${it.room} ${it.name} ${it.unread} ${it.last?.text}" } +
        room.messages.value.map { "${it.seq} ${it.from.user} ${it.text} ${it.delivery} ${it.problem?.code}" }
}

private const val FIXTURE = "kotlin.json.gz"
private const val DEVICE_AHEAD = 9 * 3_600_000L
private const val WITHOUT_THREADS = "192c577"
private val WITHOUT_SDK = listOf("make", "5798eb3", "10e6f18", "bc1337a")
