package madang

import com.hivemq.client.internal.mqtt.MqttClientConnectionConfig
import com.hivemq.client.internal.mqtt.handler.ping.MqttPingHandler
import com.hivemq.client.internal.mqtt.message.ping.MqttPingReq
import com.hivemq.client.internal.mqtt.message.ping.MqttPingResp
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client
import io.netty.channel.Channel
import io.netty.channel.ChannelHandlerContext
import io.netty.channel.ChannelInboundHandlerAdapter
import java.util.concurrent.TimeUnit

/**
 * HiveWire is the Netty channel of a HiveMQ client, and the only user of that library's internal classes.
 * Its public interface shows no arriving bytes, sends no PINGREQ on demand, and cannot close without a DISCONNECT.
 */
internal class HiveWire private constructor(private val channel: Channel, private val onBytes: () -> Unit) :
    ChannelInboundHandlerAdapter() {
    @Volatile private var hasPinged = false // since the last keepAlive

    override fun channelRead(context: ChannelHandlerContext, bytes: Any) {
        onBytes()
        context.fireChannelRead(bytes)
    }

    fun ping() {
        hasPinged = true
        channel.writeAndFlush(MqttPingReq.INSTANCE)
    }

    fun close() {
        channel.close()
    }

    /** The broker needs packets while a large reply is on its way. The library would drop the connection in that time. */
    private fun keepAlive() {
        if (!hasPinged) ping()
        hasPinged = false
        val context = channel.pipeline().context(MqttPingHandler::class.java) ?: return
        (context.handler() as MqttPingHandler).channelRead(context, MqttPingResp.INSTANCE)
    }

    companion object {
        private const val KEEP_ALIVE_STEP = 20L // seconds; two of them are less than the library's keep-alive of 60

        /** Returns null if the connection has ended already. */
        fun of(client: Mqtt5Client, onBytes: () -> Unit): HiveWire? {
            val channel = (client.config.connectionConfig.orElse(null) as MqttClientConnectionConfig?)?.channel ?: return null
            val wire = HiveWire(channel, onBytes)
            channel.pipeline().addFirst(wire)
            val timer = channel.eventLoop().scheduleWithFixedDelay(
                wire::keepAlive,
                KEEP_ALIVE_STEP,
                KEEP_ALIVE_STEP,
                TimeUnit.SECONDS,
            )
            channel.closeFuture().addListener { timer.cancel(false) }
            return wire
        }
    }
}
