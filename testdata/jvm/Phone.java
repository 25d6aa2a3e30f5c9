import java.net.URI;
import java.util.List;

/** An app on one MQTT library. Its methods wait for the answer of the broker, apart from publish. */
abstract class Phone {
  /** The name is also the user and the client id. */
  record Settings(String name, URI url, boolean keepsSession, String willTopic) {}

  static final byte[] PASSWORD = {'x'};
  static final byte[] WILL = "gone".getBytes();
  static final long SESSION_SECONDS = 3600;

  final Settings settings;

  Phone(Settings settings) {
    this.settings = settings;
  }

  abstract void open() throws Exception;

  abstract void subscribe(List<String> filters) throws Exception;

  abstract void unsubscribe(String filter) throws Exception;

  abstract void publish(String topic, byte[] payload) throws Exception;

  abstract void end() throws Exception;

  final void print(String event) {
    System.out.println(settings.name() + " " + event);
  }

  final void printMessage(byte[] payload) {
    print("message " + new String(payload));
  }

  /** Prints the outcome of a publish. The error is null after a PUBACK. */
  final void printOutcome(Throwable error) {
    if (error == null) {
      print("acknowledged");
    } else {
      fail(error);
    }
  }

  final void fail(Throwable error) {
    error.printStackTrace();
    print("error " + error);
  }
}
