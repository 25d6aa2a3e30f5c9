import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** An app on the HiveMQ client, with MQTT 5. */
final class HiveMq5 extends HiveMq {
  private Mqtt5AsyncClient client;

  HiveMq5(Settings settings) {
    super(settings);
  }

  @Override
  void open() {
    // A reconnect repeats the login and the will of the builder, but not those of connectWith.
    client = builder().useMqttVersion5()
        .simpleAuth().username(settings.name()).password(PASSWORD).applySimpleAuth()
        .willPublish().topic(settings.willTopic()).payload(WILL).qos(MqttQos.AT_LEAST_ONCE).applyWillPublish()
        .buildAsync();
    client.publishes(MqttGlobalPublishFilter.REMAINING, m -> printMessage(m.getPayloadAsBytes()));
    client.connectWith()
        .cleanStart(!settings.keepsSession())
        .sessionExpiryInterval(settings.keepsSession() ? SESSION_SECONDS : 0)
        .send().join();
  }

  @Override
  void subscribe(List<String> filters) {
    filters.stream()
        .map(f -> client.subscribeWith().topicFilter(f).callback(m -> printMessage(m.getPayloadAsBytes())).send())
        .toList()
        .forEach(CompletableFuture::join);
  }

  @Override
  void unsubscribe(String filter) {
    client.unsubscribeWith().topicFilter(filter).send().join();
  }

  @Override
  void publish(String topic, byte[] payload) {
    client.publishWith().topic(topic).payload(payload).qos(MqttQos.AT_LEAST_ONCE).send()
        .whenComplete((result, error) -> printOutcome(error != null ? error : result.getError().orElse(null)));
  }

  @Override
  void end() {
    client.disconnect().join();
  }
}
