package madang.terminal

import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.collectLatest
import kotlinx.coroutines.flow.combine
import kotlinx.coroutines.flow.distinctUntilChanged
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import madang.Chat
import madang.Delivery
import madang.Message
import madang.Room
import madang.Status
import madang.Store
import madang.api.ListedRoom
import java.io.File
import java.io.FileOutputStream
import java.net.URLDecoder
import java.net.URLEncoder
import kotlin.system.exitProcess

/** Files keeps each text in a file of its own. On Android, SqliteStore takes its place. */
class Files(private val directory: File) : Store {
    private fun file(key: String) = File(directory.apply { mkdirs() }, URLEncoder.encode(key, "UTF-8"))

    override fun keys() = directory.list().orEmpty().filter { it != "next" }.map { URLDecoder.decode(it, "UTF-8") }

    override fun get(key: String) = file(key).takeIf { it.exists() }?.readText()

    override fun set(key: String, value: String?) {
        if (value == null) {
            file(key).delete()
            return
        }
        val next = file("next")
        FileOutputStream(next).use {
            it.write(value.toByteArray())
            it.fd.sync()
        }
        check(next.renameTo(file(key))) { "Cannot write ${file(key)}. Check the disk." }
    }
}

private fun describe(status: Status, rooms: List<ListedRoom>, messages: List<Message>): String {
    val (stored, unsent) = messages.partition { it.delivery == Delivery.SENT }
    val lines = stored.joinToString {
        "${it.seq} ${it.from.user}: ${if (it.isDeleted) "(deleted)" else it.text}${if (it.isEdited) " (edited)" else ""}"
    }
    val outbox = unsent.joinToString { "${it.entry.type} ${it.problem?.code ?: "waiting"}" }
    return "$status | ${rooms.joinToString { "${it.room} (${it.unread})" }} | $lines | $outbox"
}

private suspend fun act(room: Room, line: String) {
    val words = line.split(" ", limit = 3)
    val messages = room.messages.value
    val target = { messages.first { "${it.seq}" == words[1] } }
    when (words[0]) {
        "/edit" -> room.edit(target(), words[2])
        "/delete" -> room.delete(target())
        "/read" -> messages.maxByOrNull { it.seq }?.let(room::markRead)
        "/retry" -> messages.forEach { room.retry(it) }
        "/discard" -> messages.forEach { room.discard(it) }
        else -> room.send(line)
    }
}

/** main is a chat in a terminal. It prints the state after each change, and reads commands and messages. */
fun main(args: Array<String>): Unit = runBlocking {
    require(args.size == 2 || args.size == 4) { "The arguments must be: URL DIRECTORY [USER PASSWORD]" }
    val chat = Chat(args[0], Files(File(args[1])))
    if (args.size == 4) chat.logIn(args[2], args[3])
    chat.resume()
    val room = MutableStateFlow<Room?>(null)
    launch { chat.problem.collect { it?.let(System.err::println) } }
    launch {
        room.collectLatest {
            combine(
                chat.status,
                chat.rooms,
                it?.messages ?: flowOf(emptyList()),
                ::describe,
            ).distinctUntilChanged().collect(::println)
        }
    }
    while (true) {
        val line = withContext(Dispatchers.IO) { readlnOrNull() } ?: break
        runCatching {
            when (line.substringBefore(" ")) {
                "/open" -> room.value.use { room.value = chat.open(line.substringAfter(" ")) }
                "/pause" -> chat.pause()
                "/resume" -> chat.resume()
                "/logout" -> chat.logOut()
                else -> act(checkNotNull(room.value) { "Open a room first: /open lobby" }, line)
            }
        }.onFailure { System.err.println(it.message) }
    }
    chat.close()
    exitProcess(0)
}
