package madang

import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.withTimeout
import org.junit.Assert.assertEquals
import org.junit.Assert.assertFalse
import org.junit.Assert.assertTrue
import org.junit.Test
import kotlin.coroutines.suspendCoroutine

/** Waiting messages, deadlines and the end of a back-off, in simulated time. */
class WaitingTest {
    private val Network.lastGap get() = sockets.takeLast(2).let { it[1].openedAt - it[0].openedAt }

    private suspend fun Network.startWithHangingIssuer(): Chat {
        roundTrip = 0
        var calls = 0
        return start(issuer = { if (++calls == 2) suspendCoroutine<String> {} else "token" }).apply { logIn("ann") }
    }

    @Test fun cancelledMessageIsNeverSent() = simulated {
        val chat = start().loggedIn().apply { disconnect() }
        val room = chat.open("r")
        listOf("one", "two").forEach { room.send(it) }
        assertTrue(room.cancel(room.messages.value.first()))
        assertEquals(1, chat.unsent.value)
        chat.close()
        start().post("three")
        assertEquals(setOf("two", "three"), a.stored)
    }

    @Test fun messageOnItsWayCannotBeCancelled() = simulated {
        val room = start().loggedIn().open("r")
        room.send("one")
        delay(100)
        assertFalse(room.cancel(room.messages.value.single()))
    }

    @Test fun unansweredPingSkipsTheJitterOfALargeNode() = simulated {
        a.refusal = Connack(0, lineage = a.lineage, reconnectJitter = "8000")
        val chat = start().loggedIn()
        for ((resumes, pause) in listOf(false to 8000L, true to 500L)) {
            delay(1000)
            cut()
            if (resumes) chat.resume()
            delay(100)
            val lostAt = uptime()
            sockets.last().listener.lost("reset")
            delay(10_000)
            assertEquals(pause, sockets.last().openedAt - lostAt)
        }
    }

    @Test fun hangingIssuerIsAskedAgain() = simulated {
        startWithHangingIssuer().online()
        assertEquals(30_500L, uptime())
    }

    @Test fun resumeEndsAHangingAttempt() = simulated {
        val chat = startWithHangingIssuer()
        delay(10_000)
        chat.apply { resume() }.online()
        assertEquals(10_000L, uptime())
    }

    @Test fun frequentResumesLetASlowIssuerFinish() = simulated {
        val chat = start(issuer = { "token".also { delay(10_000) } }).apply { logIn("ann") }
        repeat(25) {
            delay(1000)
            chat.resume()
        }
        assertEquals(Status.ONLINE, chat.status.value)
    }

    @Test fun messageEndsTheBackOff() = simulated {
        roundTrip = 0
        a.state = State.DOWN
        val chat = start(issuer = { "token" }).apply { logIn("ann") }
        val room = chat.open("r")
        delay(70_000)
        a.state = State.UP
        room.send("hello")
        withTimeout(100) { chat.unsent.first { it == 0 } }
    }

    @Test fun loopOfMessagesSparesADeadOrBusyNode() = listOf(false to 5000L, true to 40_000L).forEach { (isBusy, gap) ->
        simulated {
            roundTrip = 0
            if (isBusy) a.refusal = Connack(0x89, "try again in 20s") else a.state = State.DOWN
            val room = start(issuer = { "token" }).apply { logIn("ann") }.open("r")
            repeat(100) {
                room.send("hello")
                delay(500)
            }
            assertEquals(gap, lastGap)
        }
    }
}
