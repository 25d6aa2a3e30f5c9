import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Runs several apps of one library. internal/test/stock/phone_test.go describes the commands and events. */
public final class Phones {
  public static void main(String[] args) throws Exception {
    Map<String, Phone> phones = new HashMap<>();
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = line.split(" ");
      String name = words[0];
      if (words[1].equals("open")) {
        phones.put(name, create(args[0] + args[1], new Phone.Settings(name, URI.create(words[2]), words[3].equals("true"), words[4])));
      }
      run(phones.get(name), words);
    }
    System.exit(0);
  }

  private static Phone create(String library, Phone.Settings settings) {
    return switch (library) {
      case "hivemq4" -> new HiveMq3(settings);
      case "hivemq5" -> new HiveMq5(settings);
      case "paho4" -> new Paho3(settings);
      case "paho5" -> new Paho5(settings);
      default -> throw new IllegalArgumentException("usage: Phones hivemq|paho 4|5");
    };
  }

  private static void run(Phone phone, String[] words) {
    try {
      switch (words[1]) {
        case "open" -> phone.open();
        case "subscribe" -> phone.subscribe(List.of(words).subList(2, words.length));
        case "unsubscribe" -> phone.unsubscribe(words[2]);
        case "publish" -> phone.publish(words[2], words[3].getBytes());
        case "end" -> phone.end();
        default -> throw new IllegalArgumentException("unknown command");
      }
      phone.print("done " + words[1]);
    } catch (Exception e) {
      phone.fail(e);
    }
  }
}
