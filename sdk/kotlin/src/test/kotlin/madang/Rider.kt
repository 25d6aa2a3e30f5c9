package madang

import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.cancelChildren
import kotlinx.coroutines.delay
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import madang.api.json
import madang.api.jsonOf
import madang.api.number
import madang.api.string
import kotlin.random.Random
import kotlin.system.exitProcess

/** The rider of the Kotlin SDK; web/test/ride/ride.mjs has its protocol. */
fun main(): Unit = runBlocking {
    val chat = Chat(System.getenv("RIDE_URL"), MemoryStore())
    chat.logIn(System.getenv("RIDE_USER"), System.getenv("RIDE_PASSWORD"))
    chat.resume()
    val room = chat.open(System.getenv("RIDE_ROOM"))
    // These collectors run at each change, so they also report a short loss of the connection.
    launch(Dispatchers.Unconfined) { chat.status.collect { println(jsonOf("online" to (it == Status.ONLINE))) } }
    launch(Dispatchers.Unconfined) { chat.isBehind.collect { println(jsonOf("behind" to it)) } }
    launch(Dispatchers.Unconfined) {
        room.messages.collect { all -> println(jsonOf("shown" to all.filter { it.seq > 0 }.map { it.text })) }
    }
    while (true) {
        val order = json.parseToJsonElement(withContext(Dispatchers.IO) { readlnOrNull() } ?: break)
        val size = order.number("upload")?.toInt()
        if (size == null) room.send(order.string("send")!!) else launch { sendFile(room, size, order.string("text")!!) }
    }
    coroutineContext.cancelChildren()
    chat.close()
    exitProcess(0)
}

private suspend fun sendFile(room: Room, size: Int, text: String) {
    while (true) {
        try {
            return room.send(Draft(text, files = listOf(room.upload("photo.bin") { Random.nextBytes(size).inputStream() })))
        } catch (error: MadangException.Unavailable) {
            delay(1000)
        }
    }
}
