package madang

import kotlin.math.abs

/** NodeClock estimates the time of the nodes, which decides when tokens and messages expire. The device's clock may be wrong. */
internal class NodeClock(private val deviceTime: () -> Long) {
    @Volatile private var measured: Long? = null
    private var stored = 0L

    /** The ms by which the nodes are ahead of the device. */
    val skew get() = measured ?: stored

    fun now() = deviceTime() + skew

    fun set(nodeTime: Long) {
        measured = nodeTime - deviceTime()
    }

    /** Takes the header Date, which is too coarse to correct a small error. */
    fun setRoughly(nodeTime: Long) {
        measured = if (abs(nodeTime - now()) > TOLERANCE) nodeTime - deviceTime() else skew
    }

    fun load(saved: Section) {
        stored = saved.load<Long>("skew") ?: 0
    }

    fun save(saved: Section) {
        val current = skew
        if (abs(current - stored) <= TOLERANCE) return
        saved.save("skew", current)
        stored = current
    }
}

private const val TOLERANCE = 5000L
