package madang

import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.withContext
import org.junit.Assert.assertEquals
import org.junit.Test

/** Token callbacks that are slow or hang, in simulated time. */
class IssuerTest {
    private var calls = 0

    /** Logs ann in. Her first connection then waits 100 s for the token "late", and its later calls hang. */
    private suspend fun Network.startWithLateToken(afterwards: () -> String?): Chat {
        roundTrip = 0
        val issuer = suspend {
            when (++calls) {
                1 -> "first"
                2 -> withContext(NonCancellable) { "late".also { delay(100_000) } }
                else -> afterwards() ?: awaitCancellation()
            }
        }
        return start(issuer = issuer).apply { logIn("ann") }
    }

    @Test fun slowCallbackLogsInAndConnects() = listOf(35_000L, 110_000L).forEach { ms ->
        simulated {
            roundTrip = 0
            start(issuer = { "token".also { delay(ms) } }).apply { logIn("ann") }.online()
            assertEquals(2 * ms, uptime())
        }
    }

    @Test fun callbackOfAnyLengthConnects() = (31_000L..400_000L step 9000).forEach { ms ->
        calls = 0
        simulated {
            start(issuer = { "token${++calls}".also { if (calls > 1) delay(ms) } }).apply { logIn("ann") }.online()
            assertEquals(listOf("token2"), a.secrets)
        }
    }

    @Test fun failureOfALaterCallSparesTheSlowOne() = simulated {
        startWithLateToken { error("a request is already running") }.online()
        assertEquals(listOf("late"), a.secrets)
    }

    @Test fun lateRefusalLogsOut() = simulated {
        val chat = start(issuer = { "token".also { if (++calls > 1) delay(35_000).also { throw loggedOut() } } })
        chat.logIn("ann")
        assertEquals(Status.LOGGED_OUT, chat.status.first { it != Status.OFFLINE })
    }

    @Test fun logInFailsIfEveryCallHangs() = simulated {
        val error = runCatching { start(issuer = { awaitCancellation() }).logIn("ann") }.exceptionOrNull()
        assertEquals("offline" to 120_000L, (error as MadangException).code to uptime() - 2 * roundTrip)
    }

    @Test fun hangingCallsDoNotPileUp() = simulated {
        var running = 0
        val issuer = suspend {
            running++
            try {
                if (++calls == 1) "token" else awaitCancellation()
            } finally {
                running--
            }
        }
        val chat = start(issuer = issuer).apply { logIn("ann") }
        delay(3_600_000)
        assertEquals(4, running)
        chat.close()
        delay(1)
        assertEquals(0, running)
    }

    @Test fun lateTokenDoesNothingAfterCloseOrLogout() = listOf(Chat::close, Chat::logOut).forEach { end ->
        calls = 0
        simulated {
            val chat = startWithLateToken { null }
            delay(40_000)
            end(chat)
            val before = store.values.toMap()
            delay(600_000)
            assertEquals(0 to before, sockets.size to store.values)
        }
    }

    @Test fun lateTokenDoesNotReachTheNextUser() = simulated {
        var token: String? = null
        val chat = startWithLateToken { token }
        delay(40_000)
        chat.pause()
        token = "of bob"
        chat.logIn("bob")
        token = null
        chat.resume()
        delay(600_000)
        assertEquals(listOf<String>(), a.secrets - "logout")
    }

    @Test fun tokenFromBeforeALongPauseIsNotUsed() = simulated {
        var token: String? = null
        val chat = startWithLateToken { token }
        delay(10_000)
        chat.pause()
        delay(3_600_000)
        token = "fresh"
        chat.apply { resume() }.online()
        assertEquals(listOf("fresh"), a.secrets)
    }
}
