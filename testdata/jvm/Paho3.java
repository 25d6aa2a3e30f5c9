import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.eclipse.paho.client.mqttv3.*;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

/** An app on Paho Java, with MQTT 3.1.1. */
final class Paho3 extends Phone implements MqttCallbackExtended {
  private final List<String> subscribed = new CopyOnWriteArrayList<>();
  private MqttAsyncClient client;

  Paho3(Settings settings) {
    super(settings);
  }

  @Override
  void open() throws MqttException {
    client = new MqttAsyncClient(settings.url().toString(), settings.name(), new MemoryPersistence());
    client.setCallback(this);
    var buffer = new DisconnectedBufferOptions();
    buffer.setBufferEnabled(true);
    client.setBufferOpts(buffer);
    var options = new MqttConnectOptions();
    options.setAutomaticReconnect(true);
    options.setCleanSession(!settings.keepsSession());
    options.setUserName(settings.name());
    options.setPassword(new String(PASSWORD).toCharArray());
    options.setWill(settings.willTopic(), WILL, 1, false);
    client.connect(options).waitForCompletion();
  }

  @Override
  void subscribe(List<String> filters) throws MqttException {
    subscribed.addAll(filters);
    sendSubscribe(filters).waitForCompletion();
  }

  private IMqttToken sendSubscribe(List<String> filters) throws MqttException {
    int[] qos = new int[filters.size()];
    Arrays.fill(qos, 1);
    return client.subscribe(filters.toArray(String[]::new), qos);
  }

  @Override
  void unsubscribe(String filter) throws MqttException {
    subscribed.remove(filter);
    client.unsubscribe(filter).waitForCompletion();
  }

  @Override
  void publish(String topic, byte[] payload) throws MqttException {
    client.publish(topic, payload, 1, false);
  }

  @Override
  void end() throws MqttException {
    client.disconnect().waitForCompletion();
  }

  @Override
  public void connectComplete(boolean isReconnect, String url) {
    try {
      if (isReconnect && !settings.keepsSession()) {
        sendSubscribe(subscribed);
      }
      print("connected");
    } catch (MqttException e) {
      fail(e);
    }
  }

  @Override
  public void connectionLost(Throwable cause) {
    print("lost " + cause);
  }

  @Override
  public void messageArrived(String topic, MqttMessage message) {
    printMessage(message.getPayload());
  }

  @Override
  public void deliveryComplete(IMqttDeliveryToken token) {
    printOutcome(token.getException());
  }
}
