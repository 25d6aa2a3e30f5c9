package madang

import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withTimeout
import madang.api.jsonOf
import org.junit.Assert.assertEquals
import org.junit.Assert.assertFalse
import org.junit.Test
import java.net.InetAddress
import java.net.ServerSocket
import kotlin.concurrent.thread

/** A chat adds no load to a busy node. All but the last test run in simulated time. */
class OverloadTest {
    private val Network.gaps get() = sockets.zipWithNext { earlier, later -> (later.openedAt - earlier.openedAt).toInt() }

    @Test fun refusedChatWaitsDespiteResumesAndKeepsTokenAndOutbox() = simulated {
        roundTrip = 0
        a.refusal = Connack(0x89, "too many clients are connecting; try again in 5s")
        var issued = 0
        val chat = start(issuer = { "token ${issued++}" }).apply { logIn("ann", null) }
        chat.open("r").send("hello")
        repeat(80) {
            delay(1000)
            chat.resume()
        }
        assertEquals(Status.OFFLINE to true, chat.status.value to chat.isBusy.value)
        a.refusal = null
        chat.online().unsent.first { it == 0 }
        assertFalse(chat.isBusy.value)
        assertEquals(listOf(10, 10, 10, 10, 13, 21, 35).map { it * 1000 }, gaps)
        assertEquals(setOf("hello") to 1, a.stored to a.secrets.distinct().size)
    }

    @Test fun busyDisconnectOutlastsAPause() = simulated {
        roundTrip = 0
        val chat = start().loggedIn()
        sockets[0].listener.lost(busy("SERVER_BUSY"))
        chat.status.first { it == Status.OFFLINE }
        chat.pause()
        chat.status.first { it == Status.PAUSED }
        chat.resume()
        chat.online()
        assertEquals(listOf(4000), gaps)
    }

    @Test fun fullNodesThatReferToEachOtherAreBusy() = simulated {
        roundTrip = 0
        a.refusal = Connack(0x9C, server = "ws://b/mqtt")
        nodes["http://b"] = Node().apply { refusal = Connack(0x9C, server = "ws://a/mqtt") }
        val chat = start().apply { logIn("ann", "password") }
        delay(15_000)
        assertEquals(listOf(500, 1000, 4000, 6000) to true, gaps to chat.isBusy.value)
    }

    @Test fun eachUnfinishedStartGetsALongerPause() = simulated {
        roundTrip = 0
        a.stallsStarts = true
        start().logIn("ann", "password")
        delay(40_000)
        assertEquals(listOf(7000, 7500, 8500, 10_500), gaps)
    }

    @Test fun queuedHandshakeAndStartCauseNoFurtherRequest() = simulated {
        a.queueTime = 5000
        start().logIn("ann", "password")
        a.surveys = 0
        delay(290_000)
        assertEquals(0 to 1, a.surveys to sockets.size)
        delay(30_000)
        assertEquals(1, a.surveys)
    }

    @Test fun falseDoubtDelaysTheNextOneForAWhile() = simulated {
        val chat = start().loggedIn()
        a.surveys = 0
        roundTrip = 3000
        delay(120_000)
        assertEquals(1, a.surveys)
        roundTrip = 400
        delay(150_000)
        cut()
        withTimeout(8000) { chat.post("hello") }
    }

    @Test fun status503AsksForAWait() = ServerSocket(0, 2, InetAddress.getByName("127.0.0.1")).use { server ->
        thread(isDaemon = true) { repeat(2) { server.accept().use(::refuse) } }
        val url = "http://127.0.0.1:${server.localPort}"
        val platform = Platform()
        runBlocking(platform.dispatcher) {
            val link = Link(this, platform, Api(Nodes(listOf(url), platform), platform), url, "chat", { jsonOf() }) {}
            val upgrade = runCatching { link.open("token") }.exceptionOrNull() as MadangException
            val request = runCatching { platform.request(url, null, JSON_TYPE, null) }.exceptionOrNull() as MadangException
            assertEquals(7L to 7L, upgrade.problem.retryAfter to request.problem.retryAfter)
        }
    }

    private fun refuse(client: java.net.Socket) {
        client.getInputStream().bufferedReader().lineSequence().first { it.isEmpty() }
        client.getOutputStream().write("HTTP/1.1 503 Busy\r\nRetry-After: 7\r\nContent-Length: 0\r\n\r\n".toByteArray())
    }
}
