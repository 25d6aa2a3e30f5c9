import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.eclipse.paho.mqttv5.client.*;
import org.eclipse.paho.mqttv5.client.persist.MemoryPersistence;
import org.eclipse.paho.mqttv5.common.MqttException;
import org.eclipse.paho.mqttv5.common.MqttMessage;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.eclipse.paho.mqttv5.common.packet.UserProperty;

/** An app on Paho Java, with MQTT 5. */
final class Paho5 extends Phone implements MqttCallback {
  private final List<String> subscribed = new CopyOnWriteArrayList<>();
  private Client client;

  private static final class Client extends MqttAsyncClient {
    Client(Settings settings) throws MqttException {
      super(settings.url().toString(), settings.name(), new MemoryPersistence());
    }

    /** Paho opens its offline queue shortly after the callback disconnected has returned. Until then publish throws. */
    boolean acceptsMessages() {
      return isConnected() || comms.isResting();
    }
  }

  Paho5(Settings settings) {
    super(settings);
  }

  @Override
  void open() throws MqttException {
    client = new Client(settings);
    client.setCallback(this);
    var buffer = new DisconnectedBufferOptions();
    buffer.setBufferEnabled(true);
    client.setBufferOpts(buffer);
    var options = new MqttConnectionOptions();
    options.setAutomaticReconnect(true);
    options.setCleanStart(!settings.keepsSession());
    options.setSessionExpiryInterval(settings.keepsSession() ? SESSION_SECONDS : null);
    if (settings.keepsSession()) {
      options.setUserProperties(List.of(new UserProperty("aliases", "off")));
    }
    options.setUserName(settings.name());
    options.setPassword(PASSWORD);
    options.setWill(settings.willTopic(), new MqttMessage(WILL, 1, false, new MqttProperties()));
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
    while (!client.acceptsMessages()) {
      Thread.yield();
    }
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
  public void disconnected(MqttDisconnectResponse response) {
    print("lost " + response);
  }

  @Override
  public void mqttErrorOccurred(MqttException error) {
    fail(error);
  }

  @Override
  public void authPacketArrived(int reasonCode, MqttProperties properties) {
    print("error unexpected AUTH");
  }

  @Override
  public void messageArrived(String topic, MqttMessage message) {
    printMessage(message.getPayload());
  }

  @Override
  public void deliveryComplete(IMqttToken token) {
    printOutcome(token.getException());
  }
}
