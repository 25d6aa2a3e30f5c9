package madang

import kotlinx.coroutines.Deferred

internal const val USE_ANOTHER_SERVER = 0x9C

internal class Connack(
    val reason: Int,
    val text: String = "",
    val server: String = "",
    val lineage: String = "",
    val hasChanges: Boolean = false, // the node has the topic me/changes
    val reconnectJitter: String? = null,
    val code: String? = null, // error code of a refusal
)

internal class Puback(val reason: Int, val seq: Long? = null)

/** Socket is one MQTT connection with a clean session. An answer that the end of the connection has lost never completes. */
internal interface Socket {
    /** Any thread calls it. */
    interface Listener {
        /** Reports that bytes have arrived, also those of an incomplete packet. */
        fun heard()

        fun received(topic: String, payload: String)

        fun lost(reason: Any?)
    }

    fun connect(token: String): Deferred<Connack>

    fun ping()

    fun subscribe(filter: String): Deferred<Unit>

    fun unsubscribe(filter: String)

    fun publish(topic: String, payload: String, qos: Int): Deferred<Puback>

    fun close(isPlanned: Boolean)
}
