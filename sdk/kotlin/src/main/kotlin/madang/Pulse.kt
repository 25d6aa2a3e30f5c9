package madang

import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.Job
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.launch
import kotlinx.coroutines.selects.select
import kotlinx.coroutines.withTimeoutOrNull

/**
 * Pulse tells a slow connection from a dead one (rule 7 of docs/build/clients.md). All times are in ms.
 * A witness is a new connection that reaches a node while this one is silent.
 */
internal class Pulse(private val platform: Platform, private val api: Api, private val ping: () -> Unit) {
    private var heardAt = platform.uptime()
    private var busySince = heardAt
    private var askedAt: Long? = null // start of a round trip that is being measured
    private var roundTrip = 0L
    private var requests = 0 // that have no answer yet
    private var requestBytes = 0L
    private val requestsChanged = Channel<Unit>(Channel.CONFLATED)
    private var life = CompletableDeferred<Unit>()
    private val patience get() = maxOf(LEAST_PATIENCE, 4 * roundTrip)
    private val responseWait get() = maxOf(patience / 2, startWait)
    var hasWitness = false
        private set

    /** The shortest wait for a response while the start may be in the node's queue. After the start it is 0. */
    var startWait = 0L
        set(ms) {
            field = ms
            requestsChanged.trySend(Unit)
        }

    /** The time that the unanswered requests need on the slowest link. */
    val sendingTime get() = requestBytes / SLOWEST_LINK

    /** Whether no request and no ping waits for an answer. */
    val isIdle get() = requests == 0 && life.isCompleted

    /** Records that bytes have arrived. */
    fun heard() {
        heardAt = platform.uptime()
        askedAt?.let { roundTrip += (minOf(heardAt - it, LONGEST_ROUND_TRIP) - roundTrip) / if (roundTrip > 0) 4 else 1 }
        askedAt = null
        life.complete(Unit)
    }

    /** Pings now, unless a request is already being watched. */
    fun check() {
        if (requests > 0) return
        heardAt = platform.uptime() - IDLE
        requestsChanged.trySend(Unit)
    }

    /** Expects the answer to a request of [size] bytes while [wait] runs. */
    suspend fun <T> expecting(size: Int, wait: suspend () -> T): T {
        if (requests == 0) {
            busySince = platform.uptime()
            if (size < SMALL_REQUEST) askedAt = busySince
        }
        count(1, size)
        try {
            return wait()
        } finally {
            count(-1, -size)
        }
    }

    private fun count(added: Int, size: Int) {
        requests += added
        requestBytes += size
        requestsChanged.trySend(Unit)
    }

    /** Returns when the connection is dead. */
    suspend fun watch(connack: Job) {
        var isAlive = survives(connack, OPENING_PATIENCE, OPENING_LAST_CHANCE) { took -> 2 * took }
        while (isAlive) {
            while (silenceLeft() > 0) withTimeoutOrNull(silenceLeft()) { requestsChanged.receive() }
            life = CompletableDeferred()
            askedAt = platform.uptime()
            ping()
            isAlive = survives(life, patience, if (api.uploads > 0) LAST_CHANCE_IN_UPLOAD else LAST_CHANCE) { WITNESS_LEAD }
        }
    }

    private fun silenceLeft() =
        (if (requests == 0) heardAt + IDLE else maxOf(heardAt, busySince) + responseWait + sendingTime) - platform.uptime()

    /** Waits for life, and after [patience] also for a witness. [lead] gets the time that the witness took. */
    private suspend fun survives(life: Job, patience: Long, lastChance: Long, lead: (Long) -> Long) = coroutineScope {
        withTimeoutOrNull(patience) { life.join() }
        if (life.isCompleted) return@coroutineScope true
        val began = platform.uptime()
        val witness = CompletableDeferred<Long>() // has its lead
        val search = launch { if (api.nodes.search()) witness.complete(lead(platform.uptime() - began)) }
        withTimeoutOrNull(lastChance) { select { for (job in listOf(life, witness)) job.onJoin {} } }
        search.cancel()
        if (witness.isCompleted) withTimeoutOrNull(witness.await()) { life.join() }
        hasWitness = witness.isCompleted && !life.isCompleted
        life.isCompleted
    }
}

internal const val SLOWEST_LINK = 2 // bytes in a ms, which is 16 kbit/s
private const val SMALL_REQUEST = 500 // bytes; a larger one measures the bandwidth too
private const val IDLE = 15_000L
private const val LEAST_PATIENCE = 2000L // for the answer to a ping; a request gets half of it before the ping
private const val LONGEST_ROUND_TRIP = 2500L // a longer sample is a tunnel or a slow call
private const val LAST_CHANCE = 10_000L // after an unanswered ping
private const val LAST_CHANCE_IN_UPLOAD = 60_000L // ping and witness can queue behind an upload in the router
private const val WITNESS_LEAD = 500L // by which a new connection must be faster
private const val OPENING_PATIENCE = 7000L // A busy node refuses only after 6 s.
private const val OPENING_LAST_CHANCE = 23_000L
