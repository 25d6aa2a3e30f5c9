package madang

import kotlinx.coroutines.delay
import org.junit.Assert.assertEquals
import org.junit.Assert.assertFalse
import org.junit.Assert.assertTrue
import org.junit.Test

/** Nodes that are behind, and nodes that refer to others, in simulated time. */
class FailoverTest {
    private val Network.connectedNode get() = sockets.single { !it.isDead }.node

    private fun unfitNodes() = listOf(Node(isBehind = true), Node("copy"), Node(state = State.SILENT), Node(state = State.FULL))

    @Test fun leavesForTheHealthyNode() = unfitNodes().forEach { second ->
        simulated {
            val healthy = Node()
            nodes += listOf("http://b" to second, "http://c" to healthy)
            val chat = start("http://a", "http://b").loggedIn()
            assertEquals(0, nodes.values.sumOf { it.healthChecks })
            setBehind(a, true)
            delay(if (second.state == State.FULL) 25_000L else 15_000L)
            assertEquals(healthy, connectedNode)
            assertEquals(Status.ONLINE to false, chat.status.value to chat.isBehind.value)
        }
    }

    @Test fun staysWithoutABetterNode() = unfitNodes().forEach { other ->
        simulated {
            nodes["http://b"] = other
            val chat = start().loggedIn()
            setBehind(a, true)
            delay(300_000)
            assertEquals(Status.ONLINE to true, chat.status.value to chat.isBehind.value)
            setBehind(a, false)
            delay(300_000)
            assertFalse(chat.isBehind.value)
            assertFalse(sockets[0].isDead)
            assertTrue("${a.healthChecks}", a.healthChecks in 7..11)
        }
    }

    @Test fun connectsAgainThroughABalancer() = simulated {
        start().loggedIn()
        setBehind(a, true)
        val healthy = Node().also { nodes["http://a"] = it }
        delay(15_000)
        assertEquals(healthy, connectedNode)
    }

    @Test fun startAtACutOffNodeKeepsTheOtherAddresses() = listOf(0L, 7_200_000L).forEach { ageOfToken ->
        simulated {
            val healthy = Node().also { nodes["http://b"] = it }
            start().loggedIn().close()
            delay(ageOfToken)
            a.isBehind = true
            start()
            delay(20_000)
            assertEquals(healthy, connectedNode)
        }
    }

    @Test fun followsTheFirstReferenceIfItEarnsTheToken() {
        fun check(url: String, lineage: String, isUsed: Boolean) = simulated {
            nodes.clear()
            nodes += listOf("https://a" to a, "https://b" to Node())
            start("https://a").loggedIn()
            delay(10_000)
            val referred = Node(lineage).also { nodes[url] = it }
            sockets[0].listener.lost(Referral("ws${url.drop(4)}/mqtt wss://b/mqtt"))
            delay(10_000)
            assertEquals(if (isUsed) referred else a, connectedNode)
            assertEquals(listOfNotNull("token".takeIf { isUsed }), referred.secrets)
        }
        check("https://c", "original", true)
        check("https://c", "copy", false)
        check("http://c", "original", false)
    }

    @Test fun followsTheReferenceOfAConnack() = simulated {
        nodes += listOf("http://b" to Node(), "http://c" to Node())
        a.state = State.FULL
        a.reference = "ws://c/mqtt"
        start().loggedIn()
        assertEquals(nodes["http://c"], connectedNode)
    }
}
