package madang.terminal

import madang.client.Chat
import madang.client.Login
import madang.client.State
import madang.client.Store
import java.io.File
import java.io.FileOutputStream
import java.net.URI
import java.net.URLEncoder
import java.util.concurrent.atomic.AtomicReference
import kotlin.system.exitProcess

/** Files keeps each text in a file of its own. */
class Files(private val directory: File) : Store {
    private fun file(key: String) = File(directory.apply { mkdirs() }, URLEncoder.encode(key, "UTF-8"))

    override fun get(key: String) = file(key).takeIf { it.exists() }?.readText()

    override fun set(key: String, value: String?) {
        if (value == null) {
            file(key).delete()
            return
        }
        val next = file("$key.next")
        FileOutputStream(next).use {
            it.write(value.toByteArray())
            it.fd.sync()
        }
        check(next.renameTo(file(key))) { "Cannot write ${file(key)}. Check the disk." }
    }
}

private fun show(state: State) {
    val rooms = state.rooms.joinToString { "${it.id} (${it.unread})" }
    val messages = state.messages.joinToString {
        "${it.seq} ${it.by}: ${if (it.deleted) "(deleted)" else it.text}${if (it.edited) " (edited)" else ""}"
    }
    val unsent = state.unsent.joinToString { "${it.type} ${it.refusal ?: "waiting"}" }
    println("${state.status} | $rooms | $messages | $unsent")
}

/** main is a chat in a terminal. It prints the state after each change, and reads commands and messages. */
fun main(args: Array<String>) {
    require(args.size == 3 || args.size == 5) { "The arguments must be: URL BROKER DIRECTORY [USER PASSWORD]" }
    val store = Files(File(args[2]))
    val login = Login(args[0], store)
    if (args.size == 5) login.logIn(args[3], args[4])
    val shown = AtomicReference<State>() // the chat's thread writes it
    val chat = Chat(login, URI(args[1]), store, System.err::println) { state ->
        shown.set(state)
        show(state)
    }
    chat.resume().get()
    for (line in generateSequence(::readlnOrNull)) {
        val words = line.split(" ", limit = 3)
        val state = shown.get()
        val refused = state.unsent.filter { it.refusal != null }.map { it.cid }
        when (words[0]) {
            "/open" -> chat.open(words[1])
            "/edit" -> chat.edit(words[1].toLong(), words[2])
            "/delete" -> chat.delete(words[1].toLong())
            "/read" -> state.messages.lastOrNull()?.let(chat::markRead)
            "/retry" -> refused.forEach(chat::retry)
            "/discard" -> refused.forEach(chat::discard)
            "/pause" -> chat.pause()
            "/resume" -> chat.resume()
            "/logout" -> chat.forget().get().also { login.logOut() }
            else -> chat.send(line)
        }
    }
    exitProcess(0)
}
