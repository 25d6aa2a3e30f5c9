package madang

import kotlinx.coroutines.Job
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.withTimeout
import madang.api.Calls
import madang.api.jsonOf
import org.junit.Assert.assertEquals
import org.junit.Assert.assertTrue
import org.junit.Test

/** Slow links, dead connections, dead nodes and copies, in simulated time. */
class NetworkTest {
    @Test fun readerReplacesADeadConnection() = listOf(0L, 7000, 14_900).forEach { pause ->
        simulated {
            val chat = start().loggedIn()
            delay(pause)
            cut()
            withTimeout(22_000) {
                chat.status.first { it == Status.OFFLINE }
                chat.online()
            }
        }
    }

    @Test fun resumeChecksTheConnection() = simulated {
        val chat = start().loggedIn()
        cut()
        chat.resume()
        withTimeout(3500) { chat.status.first { it == Status.OFFLINE } }
    }

    @Test fun idleChatPingsEvery15Seconds() = simulated {
        start().loggedIn()
        delay(160_000)
        assertEquals(listOf("home") + List(10) { "ping" }, sockets.single().sent)
    }

    @Test fun writerReplacesADeadConnectionAndSendsFirst() = listOf(false, true).forEach { hasIssuer ->
        simulated {
            val chat = start(issuer = { "token" }).apply { logIn("ann", "password".takeUnless { hasIssuer }) }.online()
            cut()
            withTimeout(8000) { chat.post("hello") }
            assertEquals(listOfNotNull("whoami".takeIf { hasIssuer }, "text"), sockets[1].sent - "home")
            chat.online()
            assertEquals("home", sockets[1].sent.last())
        }
    }

    @Test fun linkThatBecomesSlowStaysConnected() = listOf(300L to 64, 300L to 32, 2000L to 32, 2000L to 16).forEach { link ->
        simulated {
            roundTrip = 50
            val data = jsonOf("text" to "x".repeat(4000))
            page = (1..50).map { jsonOf("seq" to it, "type" to "text", "from" to jsonOf("user" to "bob"), "data" to data) }
            val chat = start().loggedIn()
            roundTrip = link.first
            kbit = link.second
            chat.open("r").messages.first { it.size == 50 }
            chat.post("x".repeat(250_000))
            assertEquals(1, sockets.size)
        }
    }

    @Test fun uploadHasTheTimeOfTheSlowestLink() = simulated {
        val error = runCatching { awaitUpload(Job()) { minOf(uptime() * 4, 2_000_000) } }.exceptionOrNull()
        assertEquals("offline" to 1_075_000L, (error as MadangException).code to uptime())
    }

    @Test fun statusIsOfflineInALongTunnel() = simulated {
        val chat = start().loggedIn()
        a.state = State.SILENT
        val began = uptime()
        chat.open("r").send("hello")
        chat.status.first { it == Status.OFFLINE }
        assertTrue("${uptime() - began}", uptime() - began in 13_000..13_100)
        a.state = State.UP
        chat.unsent.first { it == 0 }
        assertEquals(setOf("hello"), a.stored)
    }

    @Test fun callWithoutAReplyFailsOnALivingConnection() = simulated {
        ignoredCall = "members"
        val chat = start().loggedIn()
        val began = uptime()
        assertTrue(runCatching { chat.call(Calls.members(room = "r")) }.exceptionOrNull() is MadangException.Unavailable)
        assertTrue("${uptime() - began}", uptime() - began in 45_000..46_000)
        assertEquals(Status.ONLINE to 1, chat.status.value to sockets.size)
    }

    @Test fun continuesAtALearnedNodeAndReturns() = (State.entries - State.UP).forEach { state ->
        simulated {
            val c = Node()
            nodes += listOf("http://b" to Node(state = state), "http://c" to c)
            val chat = start().loggedIn()
            a.state = state
            cut()
            withTimeout(20_000) { chat.post("one") }
            chat.open("r").upload("file") { "content".byteInputStream() }
            assertEquals(setOf("one") to listOf("token", "files"), c.stored to c.secrets)
            a.state = State.UP
            c.state = State.DOWN
            cut()
            chat.post("two")
            assertEquals(setOf("two"), a.stored)
        }
    }

    @Test fun logsInAtTheSecondGivenAddress() = listOf(State.DOWN, State.SILENT).forEach { state ->
        simulated {
            val b = Node().also { nodes["http://b"] = it }
            a.state = state
            withTimeout(8000) { start("http://a", "http://b").loggedIn() }
            assertEquals(listOf("login", "token"), b.secrets)
        }
    }

    @Test fun startsAtARememberedNode() = listOf(State.DOWN, State.SILENT).forEach { state ->
        for (hasExpired in listOf(false, true)) {
            simulated {
                val b = Node().also { nodes["http://b"] = it }
                start().loggedIn().close()
                a.state = state
                if (hasExpired) delay(7_200_000)
                withTimeout(16_000) { start().post("hello") }
                assertEquals(listOfNotNull("renew".takeIf { hasExpired }, "token"), b.secrets)
            }
        }
    }

    @Test fun learnedAddressMustEarnTheToken() {
        fun check(given: Pair<String, String>, learned: Pair<String, String>, isUsed: Boolean) = simulated {
            nodes.clear()
            nodes += listOf(given, learned).map { (url, lineage) -> url to Node(lineage) }
            val chat = start(given.first).loggedIn()
            nodes.getValue(given.first).state = State.DOWN
            cut()
            delay(300_000)
            assertEquals(if (isUsed) Status.ONLINE else Status.OFFLINE, chat.status.value)
            assertEquals(listOfNotNull("token".takeIf { isUsed }), nodes.getValue(learned.first).secrets)
        }
        check("http://a" to "original", "http://b" to "copy", false)
        check("http://a" to "original", "http://b" to "", false)
        check("http://a" to "", "http://b" to "", false)
        check("https://a" to "original", "http://b" to "original", false)
        check("https://a" to "original", "https://b" to "copy", false)
        check("https://a" to "original", "https://b" to "original", true)
        check("https://a" to "", "https://b" to "", false)
    }

    private suspend fun Chat.leaveUnsent(text: String) {
        pause()
        status.first { it == Status.PAUSED }
        open("r").send(text)
    }

    @Test fun outboxContinuesAtANewAddressWhichGetsNoStoredToken() = listOf(State.UP, State.DOWN).forEach { stateAtStart ->
        simulated {
            start().loggedIn().apply { leaveUnsent("one") }.close()
            val node = Node().apply { state = stateAtStart }.also { nodes["http://new"] = it }
            nodes.remove("http://a")
            val chat = start("http://new")
            chat.status.first { it == Status.LOGGED_OUT }
            node.state = State.UP
            chat.resume()
            delay(60_000)
            assertEquals(Status.LOGGED_OUT to emptyList<String>(), chat.status.value to node.secrets.toList())
            chat.loggedIn().post("two")
            assertEquals(listOf("one", "two"), node.stored.toList())
        }
    }

    @Test fun loginContinuesAtANewAddressThatWasGivenBesideTheOldOne() = simulated {
        start().loggedIn().apply { leaveUnsent("one") }.close()
        nodes["http://new"] = nodes.remove("http://a")!!
        start("http://new", "http://a").online().apply { post("two") }.close()
        start("http://new").online().post("three")
        assertEquals(listOf("one", "two", "three"), a.stored.toList())
        assertEquals(1, a.secrets.count { it == "login" })
    }

    @Test fun loginOutlastsAnEmptyNodeThatWaitsForItsRestore() = simulated {
        val chat = start().loggedIn().apply { leaveUnsent("one") }
        val empty = Node("empty").apply { awaitsRestore = true }.also { nodes["http://a"] = it }
        chat.resume()
        delay(600_000)
        assertEquals(Status.OFFLINE to true, chat.status.value to chat.isBusy.value)
        nodes["http://a"] = a
        chat.online().post("two")
        assertEquals(emptyList<String>(), empty.stored.toList())
        assertEquals(listOf("one", "two"), a.stored.toList())
    }

    @Test fun copyGetsNothingOfTheOutbox() = listOf("", "original").forEach { firstLineage ->
        simulated {
            a.lineage = firstLineage // a store of 0.4.0 has none
            start().loggedIn().apply { leaveUnsent("one") }.close()
            a.lineage = "original"
            val chat = start().online().apply { leaveUnsent("two") }
            val copy = Node("copy").also { nodes["http://a"] = it }
            chat.resume()
            chat.status.first { it == Status.LOGGED_OUT }
            chat.loggedIn().post("three")
            chat.apply { leaveUnsent("four") }.close()
            nodes["http://a"] = a
            start().online().post("five")
            assertEquals(listOf("three"), copy.stored.toList())
            assertEquals(listOf("one", "two", "five"), a.stored.toList())
        }
    }
}
