package madang

import com.hivemq.client.mqtt.MqttGlobalPublishFilter
import com.hivemq.client.mqtt.MqttProxyConfig
import com.hivemq.client.mqtt.MqttProxyProtocol
import com.hivemq.client.mqtt.datatypes.MqttQos
import com.hivemq.client.mqtt.exceptions.MqttEncodeException
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5DisconnectException
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubAckException
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PublishResult.Mqtt5Qos1Result
import io.netty.handler.codec.http.websocketx.WebSocketClientHandshakeException
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.Deferred
import java.net.InetSocketAddress
import java.net.Proxy
import java.net.ProxySelector
import java.net.URI
import java.util.concurrent.TimeUnit.MILLISECONDS

/** HiveSocket connects by WebSocket, so an app needs only the address and the port of HTTPS. */
internal class HiveSocket(
    private val url: URI,
    private val clientId: String,
    private val listener: Socket.Listener,
    private val fallback: ProxyFallback?, // null forbids a connection without the proxy
) : Socket {
    @Volatile private var isClosed = false

    @Volatile private var wire: HiveWire? = null // from the CONNACK on
    private val connack = CompletableDeferred<Connack>()
    private val isSecure = url.scheme == "https"

    @Volatile private var token = ""

    @Volatile private var client = newClient(proxyOf(url))

    private fun newClient(proxy: MqttProxyConfig?): Mqtt5AsyncClient = Mqtt5Client.builder()
        .identifier(clientId)
        .transportConfig()
        .serverHost(url.host)
        .serverPort(url.port.takeIf { it > 0 } ?: if (isSecure) 443 else 80)
        .proxyConfig(proxy)
        .socketConnectTimeout(CONNECT_TIME, MILLISECONDS)
        .webSocketConfig().serverPath("${url.path}/mqtt").handshakeTimeout(CONNECT_TIME, MILLISECONDS).applyWebSocketConfig()
        .let { if (isSecure) it.sslConfig().handshakeTimeout(CONNECT_TIME, MILLISECONDS).applySslConfig() else it }
        .applyTransportConfig()
        .addDisconnectedListener { disconnected(it.cause) }
        .buildAsync()

    /** Returns the proxy that HTTP requests to this address take. */
    private fun proxyOf(url: URI): MqttProxyConfig? {
        val proxy = ProxySelector.getDefault()?.select(url)?.firstOrNull() ?: return null
        val address = proxy.address() as? InetSocketAddress ?: return null
        val protocol = if (proxy.type() == Proxy.Type.SOCKS) MqttProxyProtocol.SOCKS_5 else MqttProxyProtocol.HTTP
        return MqttProxyConfig.builder().protocol(protocol).address(address).handshakeTimeout(CONNECT_TIME, MILLISECONDS).build()
    }

    private fun disconnected(cause: Throwable) {
        if (!isClosed && fallback?.allows(url, cause) == true) {
            client = newClient(null)
            connect(token)
            return
        }
        (cause as? Mqtt5ConnAckException)?.mqttMessage?.run {
            val code = userProperties.asList().find { "${it.name}" == "code" }?.value?.toString()
            val text = "${reasonString.orElse(null) ?: reasonCode}"
            connack.complete(Connack(reasonCode.code, text, "${serverReference.orElse(null)}", code = code))
        }
        val packet = (cause as? Mqtt5DisconnectException)?.mqttMessage
        val reason = when {
            packet == null -> refusedUpgrade(cause) ?: cause
            packet.reasonCode.code == USE_ANOTHER_SERVER -> Referral("${packet.serverReference.orElse(null)}")
            packet.reasonCode.code in BUSY_REASONS -> busy("${packet.reasonString.orElse(null) ?: packet.reasonCode}")
            else -> cause
        }
        listener.lost(reason)
    }

    private fun refusedUpgrade(cause: Throwable): MadangException? {
        val failure = generateSequence(cause) { it.cause }.filterIsInstance<WebSocketClientHandshakeException>().firstOrNull()
        val seconds = failure?.response()?.headers()?.get("Retry-After")?.toLongOrNull() ?: return null
        return busy("it has refused the WebSocket", seconds)
    }

    override fun connect(token: String): Deferred<Connack> {
        this.token = token
        client.publishes(MqttGlobalPublishFilter.ALL) { listener.received("${it.topic}", String(it.payloadAsBytes)) }
        client.connectWith().simpleAuth().username("-").password(token.toByteArray()).applySimpleAuth()
            .userProperties().add("lineage", "on").add("changes", "on").applyUserProperties().send()
            .thenAccept { accepted ->
                wire = HiveWire.of(client, listener::heard)
                val shown = accepted.userProperties.asList().associate { "${it.name}" to "${it.value}" }
                val answer = Connack(
                    0,
                    lineage = shown["lineage"].orEmpty(),
                    hasChanges = shown["changes"] == "on",
                    reconnectJitter = shown["reconnect_jitter"],
                )
                if (isClosed) client.disconnect() else connack.complete(answer)
            }
        return connack
    }

    override fun ping() {
        wire?.ping()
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

    override fun close(isPlanned: Boolean) {
        isClosed = true
        wire?.takeUnless { isPlanned }?.close() ?: client.disconnect()
    }
}
