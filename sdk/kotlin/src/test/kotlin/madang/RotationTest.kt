package madang

import madang.api.Token
import madang.api.jsonOf
import org.junit.Assert.assertEquals
import org.junit.Assert.assertNotEquals
import org.junit.Assert.assertNull
import org.junit.Assert.assertTrue
import org.junit.Rule
import org.junit.Test
import org.junit.rules.TemporaryFolder
import java.io.IOException
import java.io.InputStream

class RotationTest {
    @get:Rule val temporary = TemporaryFolder()
    private val store = MemoryStore()
    private val secrets = Section(store, "")
    private val refreshToken get() = secrets.load<Token>("login")?.renewal
    private var losesResponses = false
    private val platform = object : Platform() {
        override suspend fun request(url: String, token: String?, type: String, body: (() -> InputStream)?) =
            super.request(url, token, type, body).also { if (losesResponses) throw offline("lost") }
    }

    @Test fun loginSurvivesLostResponsesAndFailedSaves() = withNode(temporary.root) { url ->
        val start = { Login(Api(Nodes(listOf(url), platform), platform), { secrets }, platform, null) }
        val login = start().apply { keep(create("ann", "x", "phone")) }
        val failure = suspend { runCatching { login.token(mustRenew = true) }.exceptionOrNull() }
        val first = refreshToken
        losesResponses = true
        repeat(3) { assertTrue(failure() is MadangException.Unavailable) }
        losesResponses = false
        store.writesLeft = 0
        repeat(3) { assertTrue(failure() is IOException) }
        store.writesLeft = Int.MAX_VALUE
        start().token(mustRenew = true)
        val second = refreshToken
        assertNotEquals(first, second)

        assertNull(failure())
        assertNotEquals(second, refreshToken)
        val refusal = runCatching { post(url, "/auth/renew", jsonOf("renewal" to first)) }.exceptionOrNull()
        assertEquals("unauthenticated", (refusal as? MadangException)?.code)
    }
}
