package madang

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.joinAll
import kotlinx.coroutines.launch
import kotlinx.coroutines.withTimeoutOrNull
import kotlinx.serialization.json.jsonArray
import kotlinx.serialization.json.jsonObject
import madang.api.json
import madang.api.string
import java.net.URI

/** Referral ends a connection in favour of other addresses, the best first. */
internal class Referral(val urls: List<String>) {
    constructor(serverReference: String) : this(serverReference.split(" ").map(::httpUrl).filter { it.isNotEmpty() })

    override fun toString() = "the chat changes to another node"
}

/** Nodes has the given addresses of a cluster, and those that GET /connect names. Only [url] may get a token or a password. */
internal class Nodes(urls: List<String>, private val platform: Platform) {
    private class Survey(val url: String, val lineage: String, val urls: List<String>)

    var given = urls.map { it.trimEnd('/') }
        private set
    var learned = emptyList<String>()
    var lineage = "" // empty until a node has shown one
    var isDoubtful = false // the next use of url needs a search first
    private var failed = emptyList<String>() // since the last success, the newest last
    private var referred: String? = null // A search asks this address first, until a connection opens.

    init {
        require(given.isNotEmpty() && given.all { URI(it).scheme in listOf("http", "https") }) {
            "url must be an address such as https://chat.example.com."
        }
    }

    @Volatile var url = given[0]
        private set

    fun worked(at: String) {
        url = at
        isDoubtful = false
        failed = emptyList()
        referred = null
    }

    /** Learns the addresses, and lets the next search begin with the best one. */
    fun refer(referral: Referral) {
        val best = referral.urls.firstOrNull() ?: return
        learn(referral.urls)
        referred = best
        failed = failed - best
        isDoubtful = true
    }

    /** Lets the next search ask this address last. */
    fun failed(at: String) {
        failed = failed - at + at
        if (at == url) isDoubtful = true
    }

    /** Reports whether a node that shows this lineage id may be used. Only a given address can bring another one. */
    fun accepts(at: String, shown: String): Boolean {
        if (at !in given) return shown.isNotEmpty() && shown == lineage
        if (shown.isNotEmpty() && shown != lineage) {
            lineage = shown
            learned = emptyList()
        }
        return true
    }

    /** Changes to the cluster to which the namespace has moved, but never leaves TLS. */
    fun follow(moved: String): Boolean {
        if (!moved.isTls && !moved.startsWith(url.substringBefore("//") + "//")) return false
        given = listOf(moved.trimEnd('/'))
        learned = emptyList()
        worked(given[0])
        return true
    }

    /** Searches if [url] is doubtful and there is a choice. */
    suspend fun reach() {
        if (isDoubtful && inOrder() != given.take(1)) search()
    }

    /** Changes to the first node that responds, and learns its addresses. Without one, it changes to a given address. */
    suspend fun search(): Boolean {
        val survey = firstSurvey { survey(it) }
        if (survey == null) {
            if (isDoubtful) url = inOrder().first { it in given }
            return false
        }
        url = survey.url
        isDoubtful = false
        learn(survey.urls)
        return true
    }

    /** Returns an address of this cluster whose node is not behind. It can be [url], if that leads to a balancer. */
    suspend fun findHealthy(): String? =
        firstSurvey { at -> if (isHealthy(at)) survey(at)?.takeIf { it.lineage == lineage } else null }?.url

    private suspend fun isHealthy(at: String) =
        runCatching { platform.request("$at/api/v1/health?check=leader", null, JSON_TYPE, null).second }.getOrDefault(false)

    /** Keeps the former addresses too, because a node that is cut off names no others. */
    private fun learn(urls: List<String>) {
        learned = (urls + learned).distinct().take(MAX_LEARNED)
    }

    private fun inOrder(): List<String> {
        val needsTls = given.any { it.isTls }
        val urls = (given + learned.filter { it.isTls || !needsTls }).distinct()
        return (urls - failed.toSet()).sortedBy { it != url }.sortedBy { it != referred } + failed.filter { it in urls }
    }

    private suspend fun firstSurvey(ask: suspend (String) -> Survey?) = withTimeoutOrNull(SEARCH_TIME) {
        val first = CompletableDeferred<Survey?>()
        val asking = launch {
            inOrder().map { at ->
                val asked = launch { ask(at)?.takeIf { first.isActive && accepts(at, it.lineage) }?.let(first::complete) }
                asked.apply { withTimeoutOrNull(HEAD_START) { join() } }
            }.joinAll()
            first.complete(null)
        }
        first.await().also { asking.cancel() }
    }

    /** Returns null for any other page too, such as that of a captive portal. */
    private suspend fun survey(at: String) = runCatching {
        val found = json.parseToJsonElement(platform.request("$at/api/v1/connect", null, JSON_TYPE, null).first).jsonObject
        val urls = found.getValue("servers").jsonArray.map { httpUrl(it.string("ws").orEmpty()) }
        Survey(at, found.string("lineage").orEmpty(), urls.filter { it.isNotEmpty() })
    }.getOrNull()
}

/** Returns the address of the node that has this WebSocket URL, or "" if it has another form. */
internal fun httpUrl(ws: String) = Regex("ws(s?://.+)/mqtt").matchEntire(ws)?.let { "http${it.groupValues[1]}" }.orEmpty()

private val String.isTls get() = startsWith("https://")
private const val HEAD_START = 1000L // before the next address is asked too
private const val SEARCH_TIME = 20_000L
private const val MAX_LEARNED = 8
