package madang

import com.hivemq.client.mqtt.MqttGlobalPublishFilter
import com.hivemq.client.mqtt.datatypes.MqttQos
import com.hivemq.client.mqtt.exceptions.MqttEncodeException
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubAckException
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PublishResult.Mqtt5Qos1Result
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.Deferred
import java.net.URI

/** HiveSocket connects by WebSocket, so an app needs only the address and the port of HTTPS. */
internal class HiveSocket(url: URI, clientId: String, private val listener: Socket.Listener) : Socket {
    @Volatile private var isClosed = false
    private val connack = CompletableDeferred<Connack>()
    private val isSecure = url.scheme == "https"
    private val client = Mqtt5Client.builder()
        .identifier(clientId)
        .serverHost(url.host)
        .serverPort(url.port.takeIf { it > 0 } ?: if (isSecure) 443 else 80)
        .webSocketConfig().serverPath("${url.path}/mqtt").applyWebSocketConfig()
        .let { if (isSecure) it.sslWithDefaultConfig() else it }
        .addDisconnectedListener { disconnected(it.cause) }
        .buildAsync()

    private fun disconnected(cause: Throwable) {
        (cause as? Mqtt5ConnAckException)?.mqttMessage?.run {
            connack.complete(
                Connack(reasonCode.code, "${reasonString.orElse(null) ?: reasonCode}", "${serverReference.orElse(null)}"),
            )
        }
        listener.lost(cause)
    }

    override fun connect(token: String): Deferred<Connack> {
        client.publishes(MqttGlobalPublishFilter.ALL) { listener.received("${it.topic}", String(it.payloadAsBytes)) }
        client.connectWith().simpleAuth().username("-").password(token.toByteArray()).applySimpleAuth().send()
            .thenRun { if (isClosed) client.disconnect() else connack.complete(Connack(0)) }
        return connack
    }

    override fun subscribe(filter: String) = CompletableDeferred<Unit>().apply {
        client.subscribeWith().topicFilter(filter).qos(MqttQos.AT_LEAST_ONCE).send().whenComplete { _, _ -> complete(Unit) }
    }

    override fun unsubscribe(filter: String) {
        client.unsubscribeWith().topicFilter(filter).send()
    }

    override fun publish(topic: String, payload: String, qos: Int) = CompletableDeferred<Puback>().apply {
        val sent = client.publishWith().topic(topic).qos(MqttQos.entries[qos]).payload(payload.toByteArray()).send()
        sent.whenComplete { result, thrown ->
            when (val error = thrown ?: result.error.orElse(null)) {
                is MqttEncodeException -> completeExceptionally(failure(413, "too_large", "This is too large; upload a file."))

                is Mqtt5PubAckException -> complete(Puback(error.mqttMessage.reasonCode.code))

                null -> {
                    val seq = (result as? Mqtt5Qos1Result)?.pubAck?.userProperties?.asList()?.find { "${it.name}" == "seq" }
                    complete(Puback(0, "${seq?.value}".toLongOrNull()))
                }
            }
        }
    }

    /** The HiveMQ client cannot close a connection without a DISCONNECT, so a dead one gets it too. */
    override fun close(isPlanned: Boolean) {
        isClosed = true
        client.disconnect()
    }
}
