import com.hivemq.client.mqtt.MqttClient;
import com.hivemq.client.mqtt.MqttClientBuilder;

/** The part of an app on the HiveMQ client that both versions of MQTT share. */
abstract class HiveMq extends Phone {
  HiveMq(Settings settings) {
    super(settings);
  }

  final MqttClientBuilder builder() {
    var url = settings.url();
    var builder = MqttClient.builder()
        .identifier(settings.name())
        .serverHost(url.getHost())
        .serverPort(url.getPort())
        .automaticReconnectWithDefaultConfig()
        .addConnectedListener(context -> print("connected"))
        .addDisconnectedListener(context -> {
          // Without a session, the library otherwise fails each publish until it has connected again.
          context.getReconnector().republishIfSessionExpired(!settings.keepsSession());
          print("lost " + context.getCause());
        });
    return url.getScheme().equals("ws") ? builder.webSocketConfig().serverPath("mqtt").applyWebSocketConfig() : builder;
  }
}
