package madang

import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.collectLatest

/** Failover leaves a node that is behind for a healthy one (rule 6 of docs/build/clients.md). */
internal class Failover(private val platform: Platform, private val api: Api, private val login: Login) {
    val isBehind = MutableStateFlow(false)
    private var jitter = FIRST_JITTER
    private var searchedAt = 0L

    /** Runs as long as the connection. */
    suspend fun watch(link: Link): Unit = isBehind.collectLatest { if (it) link.closeBecause(search(link)) }

    private suspend fun search(link: Link): Referral {
        if (platform.uptime() - searchedAt > CALM_TIME) jitter = FIRST_JITTER
        while (true) {
            delay(SHORTEST_PAUSE + platform.randomUpTo(jitter))
            jitter = minOf(2 * jitter, LONGEST_JITTER)
            searchedAt = platform.uptime()
            val url = api.nodes.findHealthy() ?: continue
            if (canConnect(url, link)) return Referral(listOf(url))
            api.nodes.failed(url)
        }
    }

    /** Tries a connection beside the open one, since a healthy node may still be full. */
    private suspend fun canConnect(url: String, link: Link): Boolean {
        val trial = Link(link.scope, platform, api, url, link.namespace, link.overHttp) {}
        return try {
            trial.open(login.token()).reason == 0
        } catch (_: MadangException) {
            false
        } finally {
            trial.close()
        }
    }
}

private const val SHORTEST_PAUSE = 2000L // In an outage of all nodes, the others fail their check a moment later.
private const val FIRST_JITTER = 3000L
private const val LONGEST_JITTER = 30_000L
private const val CALM_TIME = 120_000L // The back-off outlasts a connection, since a balancer can lead to the same node again.
