import 'dart:math';
import 'dart:typed_data';

import '../support/async.dart';
import 'mqtt.dart';

typedef Request = ({String method, String url, Map<String, String> headers, Uint8List? body});
typedef Response = ({int status, String body, int? retryAfter});

/// A request fails after this time without a byte. A node waits 30 s for its quorum.
const responseTime = Duration(seconds: 45);

/// The clocks and the network of a chat. Native apps, browsers and tests each have their own.
abstract class Platform {
  final _stopwatch = Stopwatch()..start();

  /// The device's time, in milliseconds since 1970.
  int get now => DateTime.now().millisecondsSinceEpoch;

  /// The time of a clock that nobody sets.
  Duration get uptime => _stopwatch.elapsed;

  Duration random(Duration limit) => limit * Random().nextDouble();

  /// Follows no redirect, since that would take a password or a token to another address.
  Future<Response> send(Request request, CancelToken cancel);

  Future<Socket> connect(String node, CancelToken cancel);
}

/// A WebSocket reports only whole messages. Small ones show that a slow link works.
const mqttPath = '/mqtt?part=2048';

abstract interface class Socket {
  /// Has an event whenever bytes arrive, even if they complete no packet.
  Stream<List<ServerPacket>> get packets;

  void send(ClientPacket packet);

  /// With [flush], it first waits up to 2 s until the sent packets have left.
  Future<void> close({required bool flush});
}
