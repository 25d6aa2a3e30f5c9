package madang

import kotlinx.coroutines.flow.MutableStateFlow
import madang.api.Problem

/** Backoff spaces the attempts to connect (rule 6 of docs/build/clients.md). Only a complete start resets it. */
internal class Backoff(private val platform: Platform) {
    val isBusy = MutableStateFlow(false) // A node has turned the last attempt away.
    private var range = FIRST_PAUSE
    private var heldUntil = platform.uptime()
    private val referrers = HashSet<String>()

    /** The remaining ms of the wait after a refusal. No event may shorten it. */
    val heldFor get() = heldUntil - platform.uptime()

    fun completeStart() {
        isBusy.value = false
        referrers.clear()
    }

    fun resetPause() {
        range = FIRST_PAUSE
    }

    /** Records a CONNACK with 0x9C. A second one from that address means that the other nodes are full too. */
    fun refersAgain(url: String) = !referrers.add(url)

    /** Records the end of an attempt, and returns the ms until the next one. */
    fun drawPause(error: Throwable?, idleJitter: Long): Long {
        val named = ((error as? MadangException)?.problem?.retryAfter ?: 0).coerceIn(0, LONGEST_RETRY_AFTER) * 1000
        val pause = named + platform.randomUpTo(maxOf(if (named > 0) named else idleJitter, range))
        range = minOf(2 * range, LONGEST_PAUSE)
        isBusy.value = named > 0
        if (named > 0) heldUntil = platform.uptime() + pause
        return pause
    }
}

/** Returns the error for a refusal. Without [seconds], its reason string may name the time to wait. */
internal fun busy(reason: String, seconds: Long? = null): MadangException {
    val named = seconds ?: Regex("try again in ([1-9]\\d{0,5})s").find(reason)?.let { it.groupValues[1].toLong() }
    val title = "The broker is busy: $reason. Try again later."
    return Problem(code = "offline", status = 503, title = title, retryAfter = named ?: DEFAULT_RETRY_AFTER).toException()
}

/** Reads the CONNACK's property reconnect_jitter. It returns 0 for a missing or malformed one. */
internal fun idleJitterOf(ms: String?) = ms?.toLongOrNull()?.coerceIn(0, LONGEST_IDLE_JITTER) ?: 0

internal val BUSY_REASONS = listOf(0x89, 0x97, 0x9F) // They mean server busy, quota exceeded and connection rate exceeded.
private const val DEFAULT_RETRY_AFTER = 2L
private const val LONGEST_RETRY_AFTER = 300L
private const val FIRST_PAUSE = 500L
private const val LONGEST_PAUSE = 30_000L
private const val LONGEST_IDLE_JITTER = 15_000L
internal const val HURRIED_PAUSE = 5000L // An app that sends in a loop causes no more attempts than this allows.
internal const val RESUMED_PATIENCE = 7000L // A busy node refuses only after 6 s.
internal const val START_WAIT = 4000L // With the wait for a ping, it outlasts the 5 s of a node's queue.
