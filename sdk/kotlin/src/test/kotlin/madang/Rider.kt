package madang

import kotlinx.coroutines.CoroutineScope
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
import java.io.File
import java.io.PrintStream
import kotlin.random.Random
import kotlin.system.exitProcess

/** The rider of the Kotlin SDK. web/test/ride/ride.mjs and web/test/sdks/app.mjs have its two protocols. */
fun main(): Unit = runBlocking {
    System.setOut(PrintStream(System.out, true, "UTF-8"))
    if (System.getenv("RIDE_USER").isNullOrEmpty()) serveApp() else ride()
    exitProcess(0)
}

private val input = System.`in`.bufferedReader()

private suspend fun nextOrder() = withContext(Dispatchers.IO) { input.readLine() }?.let(json::parseToJsonElement)

private suspend fun CoroutineScope.serveApp() {
    val app = RiderApp(this, System.getenv("RIDE_URL"), File(System.getenv("RIDE_DIR")), System.getenv("RIDE_TOKEN").orEmpty())
    while (true) {
        val order = nextOrder() ?: break
        println(app.answer(order.string("do")!!, order.string("text").orEmpty()))
    }
}

private suspend fun CoroutineScope.ride() {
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
        val order = nextOrder() ?: break
        val size = order.number("upload")?.toInt()
        if (size == null) room.send(order.string("send")!!) else launch { sendFile(room, size, order.string("text")!!) }
    }
    coroutineContext.cancelChildren()
    chat.close()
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
